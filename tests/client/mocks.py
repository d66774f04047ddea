"""Servers that show what a client does, or that do not answer."""

import contextlib
import json
import queue
import socket
import threading

from tests.harness import cleanup, free_port


class Mock:
    """Admits every client. `logins` has each CONNECT, with `is_secure` added, and `lines` has all
    input. `tls` is a context for clients that start TLS, and `info` goes into INFO. While
    `is_frozen` is set, new clients get no INFO."""

    def __init__(self, host='127.0.0.1', port=None, tls=None, **info):
        self.port = port or free_port()
        self.url, self.tls, self.is_frozen = f'{host}:{self.port}', tls, False
        self.info = {'headers': True, 'max_payload': 1 << 20, 'tls_available': bool(tls)} | info
        self.logins, self.lines, self.peers = [], [], []
        self.listener = socket.create_server(
            (host, self.port), family=socket.AF_INET6 if ':' in host else socket.AF_INET)
        cleanup.callback(self.kill)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                peer = self.listener.accept()[0]
                peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.peers.append(peer)
                if not self.is_frozen:
                    threading.Thread(target=self.run, args=[peer.dup()], daemon=True).start()

    def run(self, peer):
        with contextlib.suppress(OSError), peer:
            self.serve(peer)

    def serve(self, peer):
        peer.sendall(f'INFO {json.dumps(self.info)}\r\n'.encode())
        if is_secure := peer.recv(1, socket.MSG_PEEK) == b'\x16':
            peer = self.tls.wrap_socket(peer, server_side=True)
        for line in peer.makefile('rb'):
            self.lines.append(line.decode().strip())
            if line.startswith(b'CONNECT '):
                self.logins.append(json.loads(line[8:]) | {'is_secure': is_secure})
            elif line == b'PING\r\n':
                self.on_ping(peer)

    def on_ping(self, peer):
        peer.sendall(b'PONG\r\n')

    def send(self, text):
        for each in self.peers:
            each.sendall(text.encode())

    def drop_clients(self):
        dropped, self.peers = self.peers, []
        for each in dropped:
            shut(each)

    def kill(self):
        shut(self.listener)
        self.drop_clients()


class NameServer:
    """Serves with_hosts(). The `known` names have the address 127.0.0.1, and names with `slow` in
    them get no answer before release(). `questions` has all queries."""

    def __init__(self, *known):
        self.known, self.questions, self.held = known, [], queue.SimpleQueue()
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        cleanup.callback(shut, self.socket)
        self.socket.bind(('127.0.0.1', 53))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with contextlib.suppress(OSError):
            while (received := self.socket.recvfrom(512))[0]:
                self.questions.append(received[0])
                if b'slow' in received[0]:
                    self.held.put(received)
                else:
                    self.answer(*received)

    def answer(self, question, asker):
        is_known = question[13:13 + question[12]].decode() in self.known
        count = int(is_known and question[-3] == 1)  # of A records
        head = question[:2] + bytes([0x81, 0x80 if is_known else 0x83, 0, 1, 0, count])
        record = bytes.fromhex('c00c 0001 0001 00000000 0004 7f000001')
        self.socket.sendto(head + question[8:] + count * record, asker)

    def release(self):
        while not self.held.empty():
            self.answer(*self.held.get())


def shut(one):
    with contextlib.suppress(OSError), one:
        one.shutdown(socket.SHUT_RDWR)


def silent_address(host='127.0.0.1', port=0):
    """A listener whose queue is full, so that it answers no SYN."""
    listener = cleanup.enter_context(socket.create_server((host, port), backlog=0))
    cleanup.enter_context(socket.create_connection(listener.getsockname()))
    return '{}:{}'.format(*listener.getsockname())
