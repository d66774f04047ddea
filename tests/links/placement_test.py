"""Links get workers of their own, and clients get the others."""

from tests.harness import Connection, Server, expect, free_port, main, settle, wait_for
from tests.links.pairs import jetstream, linked
from tests.links.route_flow_test import wait_for_connections


def seeded_cluster(workers, connections=1):
    ports, servers = [free_port() for _ in range(3)], []
    for number, port in enumerate(ports):
        seed = f'routes: ["nats://127.0.0.1:{ports[0]}"]' if servers else ''
        servers.append(Server(workers=workers, config=f'''server_name: n{number}
            cluster {{ name: c, listen: "127.0.0.1:{port}", connections_per_peer: {connections}
                      {seed} }}'''))
    return servers


def workers_of_routes(servers, connections=1):
    """For each server, the workers of the connections to both peers."""
    return [[worker for peer in range(3) if peer != number
             for worker in wait_for_connections(server, connections, f'n{peer}')]
            for number, server in enumerate(servers)]


def clients_by_worker(server, count):
    def counts():
        found = [each['connections'] for each in server.json_of('/workerz')['workers']]
        return sum(found) == count and found

    for _ in range(count):
        server.client()
    return wait_for('the new clients', counts)


def test_routes_have_different_workers_which_clients_avoid():
    servers = seeded_cluster(8)
    for server, workers in zip(servers, workers_of_routes(servers)):
        expect(len(set(workers)), 2)
        found = clients_by_worker(server, 12)
        expect([found[each] for each in workers], [0, 0])
        assert sum(each > 0 for each in found) >= 5, found


def test_a_few_data_connections_have_different_workers():
    for workers in workers_of_routes(seeded_cluster(8, connections=2), 2):
        expect(len(set(workers)), 4)


def test_workers_that_all_have_links_share_the_clients():
    servers = seeded_cluster(3, connections=3)
    for workers in workers_of_routes(servers, 3):
        expect(sorted(workers), [0, 0, 1, 1, 2, 2])
    expect(clients_by_worker(servers[0], 6), [2, 2, 2])


def test_gateways_and_leaf_connections_have_different_workers():
    (gateway, other_cluster), (hub, spoke) = linked('gateway'), linked('leaf')
    system = 'accounts { SYS {} }, system_account: SYS\n'
    server = Server(workers=4, config=system + gateway + hub)
    peers = Server(workers=1, config=system + other_cluster), Server(workers=1, config=spoke)
    own = server.client()
    for peer in peers:
        other = peer.client()
        settle([own], [other])
        settle([other], [own])

    def workers():
        found = [worker for name in ('gateway_in', 'gateway_out', 'leaf_in')
                 for worker, count in enumerate(server.samples(f'broker_{name}_msgs_total'))
                 if count > 0]
        return len(found) >= 3 and found

    found = wait_for('the counters', workers)
    expect(len(set(found)), len(found))


def test_a_hub_with_many_idle_leaf_connections_spreads_its_clients():
    port = free_port()
    hub = Server(workers=4, config=f'''leafnodes {{
        listen: "127.0.0.1:{port}", authorization {{ timeout: 600 }} }}''')
    for _ in range(50):
        Connection(port).greeted()
    expect(clients_by_worker(hub, 8), [2, 2, 2, 2])


def test_clients_avoid_the_worker_of_the_storage_engine():
    server = Server(workers=4, config=jetstream())
    server.wait_for_status('/healthz')
    expect(clients_by_worker(server, 6), [0, 2, 2, 2])


if __name__ == '__main__':
    main(globals())
