"""Which clients may point the gateway at a loopback address of its machine."""

import socket
import types

from tests.control.services.stage import Node, announce, http_service, main
from tests.harness import PATIENCE, Server, connect, expect, foreign_address, free_port, wait_for


def from_elsewhere(server):
    """Returns a stand-in for the server whose clients have the address of another machine."""
    def client():
        return connect(socket.create_connection(('127.0.0.1', server.port), PATIENCE,
                                                (foreign_address(7), 0)))
    return types.SimpleNamespace(client=client, get=server.get)


def private_service():
    """Returns its address, and the list of the requests that it gets."""
    calls = []
    return http_service(lambda asked: calls.append(asked.path) or b'private'), calls


def test_only_a_client_of_the_same_machine_announces_a_loopback_address():
    node, (address, calls) = Node(), private_service()
    port = address.split(':')[1]
    for number, host in enumerate(['127.0.0.1', '127.9.9.9', '0.0.0.0', '[::1]', '[::]',
                                   '[::ffff:127.0.0.1]', 'localhost']):
        announce(from_elsewhere(node), f'far{number}', 'A', address=f'{host}:{port}')
        answer = node.call(f'/far{number}')
        assert answer.status in (403, 404), (host, answer.status, answer.body)
    expect((node.call('/far0').json['result'], calls), ('foreign_loopback', []))
    announce(node, 'near', 'A', address=address)
    expect(node.call('/near').body, b'private')


def test_proxy_allow_admits_the_address_from_everybody():
    node = Node('proxy_allow: ["127.0.0.1"]')
    announce(from_elsewhere(node), 'far', 'A', address=private_service()[0])
    expect(node.call('/far').body, b'private')


def test_another_node_of_the_machine_passes_on_only_its_local_clients():
    port = free_port()
    node = Node(more=f'cluster {{ name: c, listen: "127.0.0.1:{port}" }}')
    peer = Server(workers=1, config=f'''cluster {{ name: c, listen: "127.0.0.1:{free_port()}"
                                                   routes: ["nats://127.0.0.1:{port}"] }}''')
    wait_for('the route', lambda: peer.routes() and node.routes())
    address, calls = private_service()
    for name, source in ('far', from_elsewhere(peer)), ('near', peer):
        announce(types.SimpleNamespace(client=source.client, get=node.get), name, 'A',
                 address=address)
    node.await_status('/near', 200)
    expect((node.call('/far').status, len(calls)), (403, 1))


if __name__ == '__main__':
    main(globals())
