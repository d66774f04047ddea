"""The network paths between the load tool and a server."""

import socket
from typing import Any

from common import processes, servers, usage
from common.namespaces import Namespace
from common.servers import Server
from tests import harness

LOOPBACK, VETH_OFF, VETH_ON = 'loopback', 'veth, offloads off', 'veth, offloads on'
TAP, MEMIF, VIRTIO = 'TAP', 'dataplane only', 'virtio-user'
BY_OPTION = {'loopback': LOOPBACK, 'veth-off': VETH_OFF, 'veth-on': VETH_ON, 'tap': TAP,
             'dataplane': MEMIF, 'virtio': VIRTIO}
SERVER_IP, GENERATOR_IP, PORT, HTTP_PORT = '10.222.0.2', '10.222.0.1', 4222, 8222
TAP_DEVICE = 'wirebird0'


class Loopback:
    """A path for one run. This program stays on the generator's side until the end of the scope."""

    host = '127.0.0.1'
    server_flags: tuple[str, ...] = ()
    generator_flags: tuple[str, ...] = ()

    def __init__(self) -> None:
        self.generator_side = self.server_side = Namespace()
        harness.cleanup.enter_context(self.generator_side.entered())

    def start(self, program: str, *flags: object, **settings: Any) -> Server:
        with self.server_side.entered():
            server = servers.start(program, *self.server_flags, *flags, host=self.host, port=PORT,
                                   http_port=HTTP_PORT, wait=None, **settings)
        self.connect(server)
        return server

    def connect(self, server: Server) -> None:
        servers.wait_for_greeting(server)


def own_stack(nic: str, address: str = SERVER_IP) -> tuple[str, ...]:
    return '--nic', nic, '--ip', f'{address}/24'


def wait_for_tap(server: Server, device: str = TAP_DEVICE) -> None:
    servers.wait_until(server, 'the TAP device',
                       lambda: device in dict(socket.if_nameindex()).values())


def connect_tap(server: Server, device: str = TAP_DEVICE, address: str = GENERATOR_IP) -> None:
    """Gives the kernel's side of the server's device an address in the current namespace."""
    wait_for_tap(server, device)
    processes.run('ip', 'address', 'replace', f'{address}/24', 'dev', device)
    processes.run('ip', 'link', 'set', device, 'up')


class Veth(Loopback):
    """The server uses the kernel's sockets, or AF_XDP if it has options for that."""

    host = SERVER_IP

    def __init__(self, offloads: bool, xdp_options: str | None) -> None:
        super().__init__()
        self.server_side = Namespace()
        self.server_side.connect('server', self.generator_side, 'generator', offloads)
        self.generator_side.run(f'ip address add {GENERATOR_IP}/24 dev generator')
        if xdp_options is None:
            self.server_side.run(f'ip address add {SERVER_IP}/24 dev server')
            return
        self.server_flags = own_stack(f'af_xdp:server{xdp_options}')
        if offloads:  # The generator's kernel leaves checksums to a NIC that does not exist.
            self.server_flags += ('--trust-rx-checksum',)


class Tap(Loopback):
    host = SERVER_IP
    server_flags = own_stack(f'tap:{TAP_DEVICE}')

    def connect(self, server: Server) -> None:
        connect_tap(server)
        super().connect(server)


class SharedMemory(Loopback):
    """Both ends run a DPDK driver: memif, or virtio with the generator as its vhost-user back end.

    The server becomes ready only when its first peer has brought the link up."""

    host = SERVER_IP

    def __init__(self, name: str) -> None:
        super().__init__()
        self.socket = f'{harness.folder()}/link'  # type: ignore[no-untyped-call]
        if name == MEMIF:
            server_nic, self.generator_nic = (f'vdev:net_memif0,role={role},socket={self.socket}'
                                              for role in ('server', 'client'))
        else:
            server_nic = f'virtio_user:{self.socket},server'
            self.generator_nic = f'vdev:net_vhost0,iface={self.socket},client=1,tso=1,peer_offloads'
        self.server_flags = (*own_stack(server_nic), '--no-huge', '--idle', 'spin')
        self.generator_flags = own_stack(self.generator_nic, GENERATOR_IP)

    def connect(self, server: Server) -> None:
        servers.wait_until(server, self.socket,
                           lambda: self.socket in usage.read('thread-self/net/unix'))


def create(name: str, xdp_options: str | None) -> Loopback:
    if name in (VETH_ON, VETH_OFF):
        return Veth(name == VETH_ON, xdp_options)
    if name in (MEMIF, VIRTIO):
        return SharedMemory(name)
    return Tap() if name == TAP else Loopback()
