"""Starts a NATS server at the other end of DEVICE: on the own stack, or on that of Linux."""

import array
import fcntl
import os
import pathlib
import socket
import struct

from tests.conformance.packets import KERNEL_HOST, ROUTE_HOST, SERVER_HOST
from tests.conformance.peer import PORT
from tests.harness import WIREBIRD, Server, Skipped, cleanup, newest
from tests.nics.bench import shell

DEVICE = 'wire0'
ROUTES = 24  # the server dials each of them again and again


def start(binary, family, *flags):
    routes = ', '.join(f'"nats://{family.with_port(ROUTE_HOST, 7000 + number)}"'
                       for number in range(ROUTES))
    config = (f'port: {PORT}, ping_interval: "1h"\n'
              f'cluster {{ name: c, port: 6222, routes: [{routes}] }}\n')
    return Server(binary, *flags, config=config, listen=False, wait='ready', port=PORT,
                  host=family.text(SERVER_HOST), workers=os.environ.get('WIREBIRD_WORKERS', 1))


def require_own_network():
    if os.environ.get('WIREBIRD_TEST_NETWORK') != 'own':
        raise Skipped('important: a raw socket and a network device need root')


def add_address(family, host, device, flags=''):
    shell(f'ip address add {family.text(host)}/{family.prefix} dev {device} {flags}' +
          ' nodad' * family.is_v6)


def start_wirebird(family):
    require_own_network()
    server = start(WIREBIRD, family, '--nic', f'tap:{DEVICE},no_offloads', '--no-huge',
                   '--ip', f'{family.text(SERVER_HOST)}/{family.prefix}', '--cores', 'any')
    add_address(family, KERNEL_HOST, DEVICE)
    return server


def turn_off_offloads(device):
    siocethtool, checksums_tso_and_gso = 0x8946, (0x15, 0x17, 0x1F, 0x24)
    with socket.socket() as any_socket:
        for command in checksums_tso_and_gso:
            value = array.array('I', [command, 0])
            request = struct.pack('16sP16x', device.encode(), value.buffer_info()[0])
            fcntl.ioctl(any_socket, siocethtool, request)


def start_linux(family):
    require_own_network()
    shell(f'ip link add {DEVICE} type veth peer name server0')
    cleanup.callback(shell, f'ip link delete {DEVICE}')
    shell(f'ip link set {DEVICE} arp off up; ip link set server0 up')
    add_address(family, SERVER_HOST, 'server0', 'noprefixroute')
    shell(f'ip route add {family.text(0)}/{family.prefix} dev server0 congctl cubic')
    turn_off_offloads('server0')
    pathlib.Path('/proc/sys/net/ipv4/tcp_no_metrics_save').write_text('1')
    return start(newest(), family)
