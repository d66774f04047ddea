"""On the kernel's address, a server takes only the connections that it has dialled. Needs root."""

import contextlib
import os
import socket
import sys

from tests.harness import PATIENCE, WIREBIRD, Server, Skipped, cleanup, expect, is_privileged, main
from tests.net.addresses_test import Network, shell
from tests.nics.bench import IPV4, KERNEL_IPV4, OUR_IPV4, running

HOST, PEER = '10.222.0.2', '10.222.0.1'
PORT = 61_616  # of another program on the host
EPHEMERAL, LISTENER = 'sysctl net.ipv4.ip_local_reserved_ports=', 'listens on port '
REMOTE = f'leafnodes {{ remotes: [{{url: "nats://{PEER}:7422", first_info_timeout: "5m"}}] }}'
CLUSTER = '--cluster', 'nats://0.0.0.0:6222', '--cluster_name', 'c'


@contextlib.contextmanager
def on_af_xdp(config):
    """Yields a server and its host's network. The test runs in the peer's network."""
    if not is_privileged():
        raise Skipped('important: needs root for network namespaces')
    with Network():
        host = Network()
        host.plug('wire')
        shell(f'ip address add {PEER}/24 dev wire')
        with host:
            shell(f'ip address add {HOST}/24 dev wire')
            cleanup.enter_context(socket.create_server(('0.0.0.0', PORT)))
            server = Server(WIREBIRD, '--nic', 'af_xdp:wire', '--no-huge', '--cores', 'any',
                            config=config, workers=2, listen=False, wait='ready')
        with server:
            yield server, host


def reaches_the_host(address=HOST):
    """The server's stack refuses a connection to a port that it has taken."""
    with contextlib.suppress(ConnectionRefusedError):
        socket.create_connection((address, PORT), PATIENCE).close()
        return True
    return False


def warnings(server):
    return [line for line in server.read_log().splitlines() if 'On the shared address' in line]


def test_a_cluster_node_leaves_the_ports_to_the_host():
    with on_af_xdp('cluster { name: c, port: 6222 }') as (server, _):
        assert reaches_the_host()
        expect(warnings(server), [])


def test_the_host_can_use_the_port_of_a_dialled_connection_for_another_peer():
    with (on_af_xdp('') as (server, host), socket.create_server((PEER, 7422)) as hub,
          socket.create_server((PEER, 5432))):
        assert server.reload(REMOTE)
        hub.settimeout(PATIENCE)
        link, (_, port) = hub.accept()
        assert port >= 61_000
        with link, host:
            source = HOST, port + (port == PORT)
            socket.create_connection((PEER, 5432), PATIENCE, source).close()
            link.settimeout(PATIENCE)
            link.sendall(b'INFO {"client_id":1,"leafnode_urls":["10.222.0.1:7422"]}\r\n')
            expect(link.recv(7), b'CONNECT')


def host_of(bench):
    host = Network()
    host.own = os.open(f'/proc/{bench.child.pid}/ns/net', os.O_RDONLY)
    return host


def test_a_host_interface_follows_the_same_rule():
    with socket.create_server(('0.0.0.0', 0)) as peer:
        routes = '--routes', f'nats://{OUR_IPV4}:{peer.getsockname()[1]}'
        with running('ice', ',host=lan0', more=(*CLUSTER, *routes)) as bench:
            with host_of(bench):
                cleanup.enter_context(socket.create_server(('0.0.0.0', PORT)))
            assert reaches_the_host(IPV4)
            peer.settimeout(PATIENCE)
            link, (_, port) = peer.accept()
            link.close()
            assert port >= 61_000


def test_flow_isolation_names_the_conflicts_and_its_cure_keeps_other_reservations():
    prepare = f'''
import os, socket, sys
for name, value in ('port_range', '1025 65000'), ('reserved_ports', '8080,9000-9010,61000-64999'):
    with open('/proc/sys/net/ipv4/ip_local_' + name, 'w') as setting:
        setting.write(value)
conflicts = ('::', 61_000), ('{KERNEL_IPV4}', 62_000), ('::ffff:{KERNEL_IPV4}', 65_535)
harmless = ('127.0.0.1', {PORT}), ('::1', {PORT}), ('0.0.0.0', 60_999)
for address in conflicts + harmless:
    listener = socket.socket(socket.AF_INET6 if ':' in address[0] else socket.AF_INET)
    listener.bind(address)
    listener.listen()
    os.set_inheritable(listener.detach(), True)
os.execve(sys.argv[2], sys.argv[2:], os.environ | {{'LD_PRELOAD': sys.argv[1]}})
'''
    program = ['env', '-u', 'LD_PRELOAD', sys.executable, '-c', prepare,
               os.path.abspath(os.environ['WIREBIRD_FAKE_NIC']), os.environ['WIREBIRD_BINARY']]
    with running('mlx5', ip=KERNEL_IPV4, kernel_mtu=1500, program=program) as bench:
        ephemeral, listener = warnings(bench)
        assert ephemeral.endswith(EPHEMERAL + '8080,9000-9010,61000-65535'), ephemeral
        assert LISTENER + '61000, 62000, 65535, because' in listener, listener


def test_flow_isolation_takes_them_at_the_start():
    with running('mlx5', ip=KERNEL_IPV4, kernel_mtu=1500, fake={'REFUSED_PORT': 61_000}) as bench:
        expect(bench.wait_for_end(), 69)
        assert 'refuses a flow rule for TCP port 61000' in bench.log


if __name__ == '__main__':
    main(globals())
