"""The stories of comparison_test.py with Debian's lwIP as the TCP stack of the peers.

lwIP is the stack of many small devices. It has no SACK and no timestamps, and its timers are
coarse. It runs in this process, with an interface for each peer at the far end of its line."""

import asyncio
import contextlib
import ctypes
import fcntl
import functools
import os
import select
import socket
import struct
import threading

from tests.harness import PATIENCE, Skipped, cleanup, main
from tests.transports.comparison_test import compare_seeds
from tests.transports.story import KIB

MTU = 1500
NETIF_WORDS = 128  # more than a struct netif has
PBUF_RAW, PBUF_RAM = 0, 0x280
POLL_INTERVAL = 0.02
senders = {}  # by the address of a peer


@functools.cache
def library():
    try:
        loaded = ctypes.CDLL('liblwip.so', use_errno=True)
    except OSError:
        raise Skipped('important: liblwip-dev is missing; run tools/setup lwip') from None
    loaded.calloc.restype = loaded.pbuf_alloc.restype = ctypes.c_void_p
    is_running = threading.Event()
    loaded.on_start = ctypes.CFUNCTYPE(None, ctypes.c_void_p)(lambda _: is_running.set())
    loaded.tcpip_init(loaded.on_start, None)
    assert is_running.wait(PATIENCE)
    return loaded


def call(name, *arguments):
    result = getattr(library(), 'lwip_' + name)(*arguments)
    if result < 0:
        raise OSError(ctypes.get_errno(), f'lwip_{name}')
    return result


def socket_address(host, port):
    packed = struct.pack('=H', socket.AF_INET) + struct.pack('!H4s8x', port, socket.inet_aton(host))
    return packed, len(packed)


class LwipSocket:
    """The calls of LinuxSocket that a player uses."""

    def __init__(self, number):
        self.number = number
        call('fcntl', number, fcntl.F_SETFL, os.O_NONBLOCK)
        call('setsockopt', number, socket.IPPROTO_TCP, socket.TCP_NODELAY, struct.pack('i', 1), 4)

    def connect(self, to):
        call('connect', self.number, *socket_address(*to))

    def listen(self, backlog):
        call('listen', self.number, backlog)

    def accept_one(self):
        return LwipSocket(call('accept', self.number, None, None))

    def recv(self, size):
        buffer = ctypes.create_string_buffer(size)
        return ctypes.string_at(buffer, call('recv', self.number, buffer, ctypes.c_size_t(size), 0))

    def send(self, data):
        piece = bytes(data[:32 * KIB])
        return call('send', self.number, piece, ctypes.c_size_t(len(piece)), 0)

    def shutdown(self, how):
        call('shutdown', self.number, how)

    def close(self):
        library().lwip_close(self.number)

    def take_error(self):
        error, size = ctypes.c_int(), ctypes.c_uint(4)
        call('getsockopt', self.number, socket.SOL_SOCKET, socket.SO_ERROR, ctypes.byref(error),
             ctypes.byref(size))
        return error.value

    async def ready(self, to_write):
        wanted = struct.pack('ihh', self.number, select.POLLOUT if to_write else select.POLLIN, 0)
        while True:
            await asyncio.sleep(POLL_INTERVAL)
            if call('poll', ctypes.create_string_buffer(wanted), ctypes.c_ulong(1), 0):
                return


@ctypes.CFUNCTYPE(ctypes.c_int8, ctypes.c_void_p, ctypes.c_void_p, ctypes.c_void_p)
def on_output(_interface, pbuf, _next_hop):
    """Runs on any thread."""
    buffer = ctypes.create_string_buffer(MTU)
    size = library().pbuf_copy_partial(ctypes.c_void_p(pbuf), buffer, MTU, 0) & 0xffff
    if send := senders.get(buffer[12:16]):
        with contextlib.suppress(RuntimeError):  # the story is over
            send(buffer[:size])
    return 0


@ctypes.CFUNCTYPE(ctypes.c_int8, ctypes.POINTER(ctypes.c_void_p))
def set_output(interface):
    """In a struct netif, the field `output` follows `input`."""
    known = ctypes.cast(library().tcpip_input, ctypes.c_void_p).value
    interface[interface[:NETIF_WORDS].index(known) + 1] = ctypes.cast(on_output, ctypes.c_void_p)
    return 0


@contextlib.contextmanager
def core_lock():
    library().sys_lock_tcpip_core()
    try:
        yield library()
    finally:
        library().sys_unlock_tcpip_core()


def add_interface(address):
    with core_lock() as lwip:
        # The thread of lwIP may use this memory even while Python exits.
        interface = ctypes.c_void_p(lwip.calloc(NETIF_WORDS, ctypes.sizeof(ctypes.c_void_p)))
        lwip.netif_add(interface, address, b'\xff' * 4, None, None, set_output, lwip.tcpip_input)
        lwip.netif_set_up(interface)
        lwip.netif_set_link_up(interface)
        lwip.netif_set_default(interface)  # any will do, because on_output() routes by the source
    return interface


class Lwip:
    """The TCP stack of the peers of one site."""

    has_ipv6, buffers = False, (32 * KIB,)  # its window is that of Linux with such a buffer

    def __init__(self, site):
        self.site = site
        self.interfaces = {address: add_interface(address) for address in site.by_address}
        send = functools.partial(asyncio.get_running_loop().call_soon_threadsafe, site.relay, 'up')
        senders.update(dict.fromkeys(site.by_address, send))
        site.outlets['down'] = self.receive
        cleanup.callback(self.close)

    def close(self):
        with core_lock() as lwip:
            for interface in self.interfaces.values():
                lwip.netif_remove(interface)

    def receive(self, packet):
        # Debian's build overruns the buffers of PBUF_POOL, which its TAP driver would use.
        with core_lock() as lwip:
            pbuf = ctypes.c_void_p(lwip.pbuf_alloc(PBUF_RAW, len(packet), PBUF_RAM))
            lwip.pbuf_take(pbuf, packet, len(packet))
            lwip.ip4_input(pbuf, self.interfaces[packet[16:20]])

    def socket(self, script, port=0):
        made = LwipSocket(call('socket', socket.AF_INET, socket.SOCK_STREAM, 0))
        call('bind', made.number, *socket_address(self.site.host(script.number), port))
        return made


def test_lwip_peers():
    compare_seeds(Lwip)


if __name__ == '__main__':
    main(globals())
