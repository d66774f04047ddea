"""`max_connections` of a user."""

from concurrent.futures import ThreadPoolExecutor

from tests.harness import Client, Server, expect, free_port, main, retry_login, wait_for
from tests.harness.minting import Key
from tests.harness.mqtt5 import Device5
from tests.mqtt.brokers import SERVER_UNAVAILABLE, Broker

FULL = 'maximum connections exceeded'
QUOTA_EXCEEDED = 0x97


def users(*entries, more=''):
    """Each entry is a name and further fields."""
    listed = ', '.join(f'{{user: {name}, password: {name}, {own}}}' for name, own in entries)
    return f'authorization {{ timeout: 60, users: [{listed}]\n{more} }}\n'


def admitted(server, count, login=None, **options):
    """Returns those of `count` new clients that the server has admitted."""
    clients = [Client(server, login, **options) for _ in range(count)]
    assert {each.outcome for each in clients} <= {'PONG', FULL}, [one.outcome for one in clients]
    return [each for each in clients if each.outcome == 'PONG']


def test_the_limit_is_exact_over_all_workers_and_spares_other_users():
    server = Server(config=users(('a', 'max_connections: 25'), ('b', '')), workers=4)
    with ThreadPoolExecutor(8) as pool:
        kept = [one for some in pool.map(lambda _: admitted(server, 25, 'a'), range(8))
                for one in some]
    expect((len(kept), len(admitted(server, 30, 'b'))), (25, 30))
    expect(Client(server, 'a', **{'pass': 'wrong'}).outcome, 'Authorization Violation')
    kept.pop().close()
    kept.append(retry_login(lambda: Client(server, 'a'), FULL))
    assert not admitted(server, 1, 'a')
    assert not kept[0].errors_of('CONNECT {"user":"a","pass":"a","verbose":false}\r\n')


def test_refusals_are_counted_and_their_log_lines_limited():
    server = Server(config=users(('a', 'max_connections: 2'), ('b', 'max_connections: 9')),
                    workers=2)
    admitted(server, 1, 'b')
    expect(len(admitted(server, 52, 'a')), 2)
    wait_for('the metric', lambda: sum(
        server.samples('broker_user_connections_exceeded_total')) == 50)
    wanted = {'user_connections_exceeded': 50, 'users': [
        {'user': 'a', 'account': '$G', 'connections': 2, 'max_connections': 2},
        {'user': 'b', 'account': '$G', 'connections': 1, 'max_connections': 9}]}
    wait_for('the summary', lambda: server.json_of('/connz?auth=1').get('wirebird') == wanted)
    assert 'users' not in server.json_of('/connz')['wirebird']
    server.wait_for_line(f'{FULL}: user "a" has max_connections: 2')
    assert server.log.count(FULL) < 10, server.log


def test_defaults_apply_to_each_user_by_itself():
    key = Key('U')
    server = Server(workers=2, config=users(
        ('a', ''), ('b', ''), ('free', 'max_connections: -1'), more='default_max_connections: 2'
    ) + f'''accounts {{ A {{ default_max_connections: 3, users: [
        {{user: c, password: c}}, {{nkey: {key.public}, max_connections: 1}}] }} }}''')
    expect([len(admitted(server, 5, name)) for name in ('a', 'b', 'free', 'c')], [2, 2, 5, 3])
    expect(len(admitted(server, 5, key=key, nkey=key.public)), 1)
    server = Server(config='authorization { token: t, timeout: 60, default_max_connections: 2 }')
    expect(len(admitted(server, 5, auth_token='t')), 2)
    server = Server(config=users(('a', 'max_connections: 2')) + 'no_auth_user: a')
    expect(len(admitted(server, 1, 'a') + admitted(server, 5)), 2)


def test_a_reload_counts_open_connections_and_closes_nobody():
    server = Server(config=users(('a', '')), workers=2)
    kept = admitted(server, 4, 'a')
    assert server.reload(users(('a', 'max_connections: 2')))
    assert not admitted(server, 1, 'a')
    expect([each.flush().is_closed for each in kept], [False] * 4)
    assert server.reload(users(('other', ''), ('a', 'max_connections: 6')))
    expect(len(admitted(server, 5, 'a')), 2)


def test_all_listeners_share_the_limit_and_refuse_in_their_own_protocol():
    port = free_port()
    server = Broker(more=users(('a', 'max_connections: 4')) +
                    f'leafnodes {{ listen: "127.0.0.1:{port}" }}')
    remote = f'leafnodes {{ remotes: [{{url: "nats://a:a@127.0.0.1:{port}"}}] }}'
    Server(config=remote, workers=1)
    wait_for('the leaf node', lambda: server.json_of('/leafz')['leafnodes'])
    server.client('a')
    server.device('one', 'a')
    server.device('two', 'a', web=True)
    expect([Client(server, 'a').outcome, server.dial().login('three', 'a'),
            server.dial(web=True).login('', 'a'), Device5(server, server.mqtt_port).login('', 'a')],
           [FULL, SERVER_UNAVAILABLE, SERVER_UNAVAILABLE, QUOTA_EXCEEDED])
    Server(config=remote, workers=1).wait_for_line(FULL)


def test_a_device_takes_over_its_own_session_at_the_limit():
    server = Broker(more=users(('a', 'max_connections: 20'), ('b', 'max_connections: 1')))
    server.device('of_b', 'b')
    for number, last in enumerate([server.device(f'own{each}', 'a') for each in range(20)]):
        device = server.device(f'own{number}', 'a')
        last.ending()
    for name in 'other', 'of_b':
        expect(server.dial().login(name, 'a'), SERVER_UNAVAILABLE)
    device.disconnect()
    retry_login(lambda: Client(server, 'a'), FULL)


if __name__ == '__main__':
    main(globals())
