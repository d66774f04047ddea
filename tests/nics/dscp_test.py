"""The DSCP of each kind of connection, as seen on the wire of both transports. Needs root."""

import contextlib
import socket
import struct

from tests.harness import PATIENCE, WIREBIRD, Connection, Server, cleanup, expect, main
from tests.nics.bench import IPV4, IPV6, OUR_IPV4, prepare_wire

CONFIG = """
listen: "[::]:4222", http: "[::]:8222"
dataplane { client_dscp: 10, route_dscp: 46, workers: 1, cores: any }
cluster { name: c, listen: "[::]:6222", routes: ["nats://%s:6333"] }
leafnodes { listen: "[::]:7422" }
"""
ALL_PROTOCOLS = 3


def marks_in(capture):
    """(IP version, port of the listener, DSCP) of the server's segments."""
    found = set()
    with contextlib.suppress(BlockingIOError):
        while packet := capture.recv(100, socket.MSG_DONTWAIT):
            version, front = packet[0] >> 4, int.from_bytes(packet[:2], 'big')
            if version not in (4, 6) or packet[9 if version == 4 else 6] != socket.IPPROTO_TCP:
                continue
            source, destination = struct.unpack_from('>HH', packet, 20 if version == 4 else 40)
            if source in (4222, 6222, 7422, 8222) or destination == 6333:
                dscp = front >> (2 if version == 4 else 6) & 63
                found.add((version, min(source, destination), dscp))
    return found


def check(device, hosts, *flags):
    prepare_wire(1500, 'multi_queue')
    capture = cleanup.enter_context(socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM))
    capture.bind((device, ALL_PROTOCOLS))
    peer = cleanup.enter_context(socket.create_server((OUR_IPV4, 6333)))
    peer.settimeout(PATIENCE)
    Server(WIREBIRD, *flags, config=CONFIG % OUR_IPV4, listen=False, wait='ready')
    cleanup.enter_context(peer.accept()[0])
    found = marks_in(capture)
    for host in hosts:
        Connection((host, 8222))
        for port in (4222, 6222, 7422):
            assert Connection((host, port)).socket.recv(1) == b'I'
        found |= marks_in(capture)
    wanted = {4222: 10, 6222: 46, 7422: 46, 8222: 0}.items()
    expect(found, {(4, 6333, 46), *((version, *each) for version in (4, 6) for each in wanted)})


def test_kernel_sockets():
    check('lo', ('127.0.0.1', '::1'))


def test_own_stack():
    check('wire', (IPV4, IPV6), '--nic', 'tap:wire', '--ip', f'{IPV4}/24,{IPV6}/64')


def test_a_number_out_of_range_is_refused():
    for number in (-1, 64):
        server = Server(config=f'dataplane {{ route_dscp: {number} }}', wait=None)
        expect(server.wait_for_end(), 1)
        assert 'route_dscp must be a number from 0 to 63' in server.log


if __name__ == '__main__':
    main(globals())
