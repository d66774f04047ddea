"""Non-blocking sockets of Linux, for the peers and their partners."""

import asyncio
import socket

from tests.net.addresses_test import shell
from tests.transports.sites import new_network
from tests.transports.story import BUFFERS


class LinuxSocket(socket.socket):
    async def ready(self, to_write):
        loop, event = asyncio.get_running_loop(), asyncio.Event()
        add, remove = ((loop.add_writer, loop.remove_writer) if to_write else
                       (loop.add_reader, loop.remove_reader))
        add(descriptor := self.fileno(), event.set)
        try:
            await event.wait()
        finally:
            remove(descriptor)

    def take_error(self):
        return self.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)

    def accept_one(self):
        accepted = LinuxSocket(fileno=self.accept()[0].detach())
        accepted.setblocking(False)
        return accepted


def linux_socket(network, address, buffer=None):
    with network:
        made = LinuxSocket(socket.AF_INET6 if ':' in address else socket.AF_INET)
    made.setblocking(False)
    made.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    if buffer:
        made.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer)
        made.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 2 * buffer)
    return made


class Linux:
    """The TCP stack of the peers of one site."""

    has_ipv6, buffers = True, BUFFERS

    def __init__(self, site):
        self.site, self.network = site, new_network()
        site.attach(self.network, 'up', 'down')
        with self.network:
            shell('\n'.join(f'ip address add {site.host(each)} dev line' for each in site.lines))

    def socket(self, script, port=0):
        address = self.site.host(script.number)
        made = linux_socket(self.network, address, script.buffer)
        made.bind((address, port))
        return made
