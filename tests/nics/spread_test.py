"""New connections avoid a busy worker, on kernel sockets, a TAP device and fake NICs."""

import contextlib
import socket
import threading

from tests.harness import PATIENCE, Server, expect, free_port, main, retry, wait_for
from tests.harness.client import connect
from tests.links.route_flow_test import wait_for_connections
from tests.nics.bench import IPV4, running
from tests.nics.several_test import HOSTS, TAPS, make_networks, start

MARKER = 'x' * 50_000


@contextlib.contextmanager
def flooding(client):
    def flood():
        while not stop.is_set():
            client.command('PUB nobody 0\r\n\r\n' * 2000)

    stop, thread = threading.Event(), threading.Thread(target=flood)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


def worker_of(server, client):
    """Finds the worker that writes a large message to the client."""
    def written():
        return [each['out_bytes'] for each in server.json_of('/workerz')['workers']]

    before, subject = written(), f'marker.{client.cid}'
    client.subscribe(subject).publish(subject, MARKER)
    expect(client.take(subject).body, MARKER)
    return wait_for('the counters', lambda: [
        worker for worker, now in enumerate(written()) if now - before[worker] >= len(MARKER)])[0]


def takes_turns_until_a_worker_is_busy(server, address, workers):
    clients = [connect(address) for _ in range(4)]
    expect([worker_of(server, each) for each in clients], workers * 2)

    def avoids_it():
        pair = connect(address), connect(address)
        return [worker_of(server, each) for each in pair] == [workers[1]] * 2

    with flooding(clients[0]):
        retry('two clients in a row on the idle worker', avoids_it, most=100, pause=0.1)


def test_on_kernel_sockets():
    with Server(workers=2) as server:
        takes_turns_until_a_worker_is_busy(server, server, [0, 1])


def test_on_the_second_of_two_tap_devices():
    make_networks()
    with start(TAPS, '--cores', 'any', workers=4) as server:
        takes_turns_until_a_worker_is_busy(server, (HOSTS[1], 4222), [2, 3])


def test_an_outgoing_route_avoids_the_busy_worker():
    port = free_port()
    cluster = 'cluster {{ name: c, listen: "127.0.0.1:{}", routes: [{}] }}'
    Server(config=cluster.format(port, ''), workers=1)
    with Server(config=cluster.format(-1, ''), workers=2) as server:
        def worker_of_new_route():
            assert server.reload(cluster.format(-1, f'"nats://127.0.0.1:{port}"'))
            workers = wait_for_connections(server, 1)
            assert server.reload(cluster.format(-1, ''))
            wait_for('the end of the route', lambda: not server.routes())
            return workers

        # Without load, a route gets worker 1, because worker 0 loses a tie.
        clients = {worker_of(server, each): each for each in (server.client(), server.client())}
        with flooding(clients[1]):
            retry('two routes in a row on the idle worker', most=30, pause=0.1,
                  attempt=lambda: worker_of_new_route() + worker_of_new_route() == [0, 0])


def test_the_rss_table_follows_a_diverted_connection():
    with running('ice', workers=2) as bench:
        publisher, clients = bench.client(), []
        busy = worker_of(bench, publisher)

        def diverts():
            if worker_of(bench, client := bench.client()) != busy:
                clients.append(client)
            return clients and bench.metric('steering_syns_diverted_total', f'"{busy}"') > 0

        def frames_arrive_directly():
            before = bench.metric('steering_steered_total')
            received = bench.metric('tcp_segments_in_total', f'"{1 - busy}"')
            for client in clients * 300:
                client.flush()
            wait_for('the counters', lambda: bench.metric(
                'tcp_segments_in_total', f'"{1 - busy}"') >= received + 300 * len(clients))
            return bench.metric('steering_steered_total') - before < 30

        with flooding(publisher):
            retry('a diverted connection', diverts, most=100, pause=0.1)
        retry('the new table', frames_arrive_directly, most=30, pause=0.2)
        assert bench.metric('steering_steered_total') > 200


def test_a_burst_is_spread_only_where_the_rss_table_may_follow():
    def diverts(bench):
        for client in [socket.create_connection((IPV4, 4222), PATIENCE) for _ in range(4)]:
            client.close()
        return bench.metric('steering_syns_diverted_total') > 0

    with running('ice', workers=4) as bench:
        retry('a diverted connection', lambda: diverts(bench), most=50, pause=0.25)
    for profile, options in (('ice', ',no_diversion'), ('bnxt', ''), ('iavf', '')):
        with running(profile, options, workers=4) as bench:
            diverts(bench)
            wait_for('the counters', lambda: bench.metric('tcp_syns_in_total') >= 4)
            assert not diverts(bench)


if __name__ == '__main__':
    main(globals())
