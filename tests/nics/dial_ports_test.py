"""A server on the kernel's address takes the ports for dialling only if it can dial. Needs root."""

import contextlib
import os
import socket

from tests.harness import PATIENCE, WIREBIRD, Server, Skipped, cleanup, expect, is_privileged, main
from tests.net.addresses_test import Network, shell
from tests.nics.bench import IPV4, KERNEL_IPV4, running

HOST, PEER = '10.222.0.2', '10.222.0.1'
PORT = 61_616  # of another program on the host
EPHEMERAL, LISTENER = 'sysctl net.ipv4.ip_local_reserved_ports=', 'listens on port '
REMOTE = f'leafnodes {{ remotes: [{{url: "nats://{PEER}:7422"}}] }}'
TUNING = 'echo 1025 65000 >/proc/sys/net/ipv4/ip_local_port_range'


@contextlib.contextmanager
def on_af_xdp(config, *flags, commands=TUNING, listeners=(('0.0.0.0', PORT),)):
    """Yields a server whose host has these listeners. The test runs in the peer's network."""
    if not is_privileged():
        raise Skipped('important: needs root for network namespaces')
    with Network():
        host = Network()
        host.plug('wire')
        shell(f'ip address add {PEER}/24 dev wire')
        with host:
            shell(f'ip address add {HOST}/24 dev wire; {commands}')
            for address in listeners:
                family = socket.AF_INET6 if ':' in address[0] else socket.AF_INET
                cleanup.enter_context(socket.create_server(address, family=family,
                                                           dualstack_ipv6=':' in address[0]))
            server = Server(WIREBIRD, '--nic', 'af_xdp:wire', '--no-huge', '--cores', 'any', *flags,
                            config=config, workers=1, listen=False, wait='ready')
        with server:
            yield server


def reaches_the_host(address=HOST):
    """The server's stack refuses a connection to a port that it has taken."""
    with contextlib.suppress(ConnectionRefusedError):
        socket.create_connection((address, PORT), PATIENCE).close()
        return True
    return False


def warnings(server):
    return [line for line in server.read_log().splitlines() if 'On the shared address' in line]


def test_a_server_that_cannot_dial_leaves_the_ports_to_the_host():
    for config, flags in (('', []), ('leafnodes { port: 7422 }', []),
                          (REMOTE, ['--ip', '10.222.0.3/24'])):
        with on_af_xdp(config, *flags) as server:
            assert reaches_the_host()
            expect(warnings(server), [])


def test_a_server_that_can_dial_takes_them_and_names_the_cures():
    for config in 'cluster { name: c, port: 6222 }', 'gateway { name: g, port: 7222 }', REMOTE:
        with on_af_xdp(config) as server:
            assert not reaches_the_host()
            ephemeral, listener = warnings(server)
            assert ephemeral.endswith(EPHEMERAL + '61000-65535'), ephemeral
            assert f'{LISTENER}{PORT}, because' in listener and '--ip of its own' in listener


def test_the_first_remote_of_a_reload_takes_them_and_warns_once():
    # The server's own listener in the range is no conflict.
    with on_af_xdp('port: 62000') as server, socket.create_server((PEER, 7422)) as hub:
        assert server.reload('port: 62000\nping_max: 3') and reaches_the_host()
        assert server.reload('port: 62000\n' + REMOTE)
        hub.settimeout(PATIENCE)
        link, (_, port) = hub.accept()
        link.close()
        assert port >= 61_000 and not reaches_the_host()
        assert server.reload_with('port: 62000', 'port: 62000\nping_max: 4')
        _, listener = warnings(server)
        assert f'{LISTENER}{PORT}, because' in listener, listener


def test_only_real_conflicts_are_named_and_the_cure_keeps_other_reservations():
    reserve = TUNING + '; echo {} >/proc/sys/net/ipv4/ip_local_reserved_ports'
    harmless = ('127.0.0.1', PORT), ('::1', PORT), ('0.0.0.0', 60_999), ('10.9.0.1', PORT)
    with on_af_xdp(REMOTE, listeners=harmless, commands=reserve.format('61000-65000') +
                   '; ip address add 10.9.0.1 dev lo') as server:
        expect(warnings(server), [])
    with on_af_xdp(REMOTE, listeners=(('::', 61_000), (HOST, 62_000), ('::ffff:' + HOST, 65_535)),
                   commands=reserve.format('8080,9000-9010,61000-64999')) as server:
        ephemeral, listener = warnings(server)
        assert ephemeral.endswith(EPHEMERAL + '8080,9000-9010,61000-65535'), ephemeral
        assert LISTENER + '61000, 62000, 65535, because' in listener, listener


def test_a_host_interface_follows_the_same_rule():
    cluster = '--cluster', 'nats://0.0.0.0:6222', '--cluster_name', 'c'
    for flags, is_left in ((), True), (cluster, False):
        with running('ice', ',host=lan0', more=flags) as bench:
            host = Network()
            host.own = os.open(f'/proc/{bench.child.pid}/ns/net', os.O_RDONLY)
            with host:
                cleanup.enter_context(socket.create_server(('0.0.0.0', PORT)))
            expect(reaches_the_host(IPV4), is_left)


def test_flow_isolation_takes_them_at_the_start():
    with running('mlx5', ip=KERNEL_IPV4, kernel_mtu=1500, fake={'REFUSED_PORT': 61_000}) as bench:
        expect(bench.wait_for_end(), 69)
        assert 'refuses a flow rule for TCP port 61000' in bench.log


if __name__ == '__main__':
    main(globals())
