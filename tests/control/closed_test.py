"""The records of closed connections: /connz has the newest, and their memory is bounded."""

import pathlib
import re

from tests.harness import Server, expect, main, minting, wait_for


def close_clients(server, count, **login):
    """Returns their ids when the server has recorded all of them."""
    clients = [server.client(**login) for _ in range(count)]
    for each in clients:
        each.close()
    ids = {each.cid for each in clients}
    wait_for('the records', lambda: not server.json_of('/connz')['total'] and ids <= {
        each['cid'] for each in closed(server)})
    return ids


def closed(server, query=''):
    return server.json_of('/connz?state=closed' + query)['connections']


def shared_kib(server):
    """The resident part of the memory that wirebird-control reads."""
    mappings = pathlib.Path(f'/proc/{server.child.pid}/smaps').read_text()
    return int(re.search(r'wirebird-plane.*?^Rss:\s+(\d+)', mappings, re.S | re.M)[1])


def test_the_newest_records_stay_and_memory_stops_growing():
    for workers in 1, 7:
        server = Server(config='max_closed_clients: 100', workers=workers)
        for _ in range(4):
            close_clients(server, 100)
        before = shared_kib(server)
        for _ in range(10):
            newest = close_clients(server, 100)
        expect({each['cid'] for each in closed(server)}, newest)
        expect(server.json_of('/connz?state=all')['total'], 100)
        # A thousand further rows would take 1270 KiB. The history grows by itself.
        assert shared_kib(server) - before < 400, (workers, before, shared_kib(server))


def test_each_record_keeps_its_token():
    operator, account, user = (minting.Key(role) for role in 'OAU')
    server = Server(workers=3, config=f'''max_closed_clients: 100, authorization {{ timeout: 60 }}
        operator: "{minting.operator(operator)}", resolver: MEMORY
        resolver_preload {{ {account.public}: "{minting.account(account, operator)}" }}''')
    token = minting.user(user, account, bearer_token=True, tags=['kept'])
    for _ in range(9):  # each worker replaces its list of tokens twice
        close_clients(server, 100, jwt=token)
        expect([each.get('tags') for each in closed(server, '&auth=1')], 100 * [['kept']])


if __name__ == '__main__':
    main(globals())
