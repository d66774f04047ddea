"""More publishes than the storage engine takes. Its link must stay open."""

import concurrent.futures

from tests.engine import engines
from tests.engine.engines import add_stream, call, store_when_heard
from tests.engine.scripted_engine import frozen_engine
from tests.harness import Server, expect, free_port, main, newest, wait_for

COUNT = 3000
MESSAGE = b'PUB FLOOD 8000\r\n' + 8000 * b'x' + b'\r\n'


def start(write_deadline, more=''):
    """The engine counts as stalled after half of the deadline."""
    node = engines.Node(f'max_pending: 1MB, max_payload: 16KB, write_deadline: "{write_deadline}"\n'
                        + more, newest())
    client = node.client()
    for name in 'FLOOD', 'QUIET':
        add_stream(client, name, storage='memory', max_msgs=10)
        store_when_heard(client, name)
    return node, client


def flood(client):
    for _ in range(COUNT):
        client.send(MESSAGE)
    client.flush()


def count_of(node, name):
    return sum(node.samples(f'broker_{name}_total'))


def check_outcome(node, client):
    """Returns the number of dropped messages, once all others are stored."""
    def is_complete():
        stored = call(client, 'STREAM.INFO.FLOOD')['state']['last_seq'] - 1
        return stored + count_of(node, 'engine_dropped_msgs') == COUNT
    wait_for('each message to be stored or counted', is_complete)
    assert 'Slow Consumer' not in node.read_log(), node.log
    return count_of(node, 'engine_dropped_msgs')


def test_a_publisher_waits_for_the_engine_although_a_subscriber_keeps_up():
    node, client = start('10m')
    reader = node.client().subscribe('FLOOD')
    with concurrent.futures.ThreadPoolExecutor() as threads:
        with frozen_engine(node):
            tasks = [threads.submit(flood, client),
                     threads.submit(lambda: [reader.take().sid for _ in range(COUNT)])]
            wait_for('a waiting publisher', lambda: count_of(node, 'publishers_throttled'))
            assert not tasks[0].done()
        for each in tasks:
            each.result()
    expect(check_outcome(node, client), 0)


def test_a_stalled_engine_loses_only_plain_publishes_to_the_flooded_subject():
    node, client = start('4s')
    with frozen_engine(node):
        flood(client)
        client.publish('QUIET', 'plain')
        stores = [client.send_request('QUIET', 8000 * 'x') for _ in range(10)]
        calls = [client.send_request('$JS.API.STREAM.NAMES', '{' + 8000 * ' ' + '}')
                 for _ in range(10)]
        client.flush()
    expect([client.take(each).json['seq'] for each in stores], list(range(3, 13)))
    expect([client.take(each).json['total'] for each in calls], 10 * [2])
    assert check_outcome(node, client) > 0
    node.wait_for_line('The storage engine does not keep up')


def test_a_stall_is_noticed_although_the_socket_still_takes_interest():
    node, client = start('2s')
    visitor = node.client()

    def visit():
        expect(visitor.errors_of('SUB inbox 1\r\nUNSUB 1\r\n'), [])
        return flooding.done()

    with concurrent.futures.ThreadPoolExecutor() as threads, frozen_engine(node):
        # Small messages fill the window long before they fill the socket.
        flooding = threads.submit(client.command, b'PUB FLOOD 1\r\nx\r\n' * 200_000)
        wait_for('the end of the flood', visit)
    flooding.result()
    assert count_of(node, 'engine_dropped_msgs') > 0


def test_a_flood_from_another_server_is_dropped_because_that_cannot_wait():
    port = free_port()
    node, client = start('10m', f'leafnodes {{ listen: "127.0.0.1:{port}" }}')
    leaf = Server(newest(), config=f'leafnodes {{ remotes: [{{url: "nats://127.0.0.1:{port}"}}] }}')
    wait_for('the interest of the streams', lambda: all(
        f'"{name}"' in leaf.text_of('/leafz?subs=1') for name in ('FLOOD', 'QUIET')))
    remote = leaf.client()
    with frozen_engine(node):
        flood(remote)
        inbox = remote.send_request('QUIET')
        node.wait_for_line('The storage engine does not keep up')
    expect(remote.take(inbox).json['seq'], 2)
    assert check_outcome(node, client) > 0


if __name__ == '__main__':
    main(globals())
