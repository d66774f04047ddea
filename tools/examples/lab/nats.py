"""As much of a NATS client as the stories need, so that they run without installing a library."""

import contextlib
import itertools
import json
import queue
import secrets
import socket
import threading
import time


class Client:
    """Learns the servers of the cluster, and moves on when its own is lost. A thread of its own
    calls the handlers."""

    def __init__(self, address, name):
        self.name = name
        self.servers = [f'{address}:4222']
        self.node = None  # the name of its server
        self.connections = 0
        self.subscriptions = []
        self.inbox, self.awaited = '_INBOX.' + secrets.token_hex(8), {}
        self.lock = threading.RLock()
        self.socket = socket.socket()
        self.subscribe(self.inbox + '.*', self.take_answer)
        threading.Thread(target=self.stay_connected, daemon=True).start()

    def send(self, text):
        """Without a connection the text is lost: NATS delivers at most once."""
        with self.lock, contextlib.suppress(OSError):
            self.socket.sendall(text.encode())

    def publish(self, subject, text, reply=''):
        self.send(f'PUB {subject} {reply} {len(text.encode())}\r\n{text}\r\n')

    def subscribe(self, subject, handler, group=''):
        """What `handler(subject, text)` returns is the answer, unless it is None."""
        with self.lock:
            line = f'SUB {subject} {group} {len(self.subscriptions)}\r\n'
            self.subscriptions.append((line, handler))
            self.send(line)

    def request(self, subject, text, count=1):
        """Up to `count` answers, sorted. It waits a second for each."""
        reply, answers = f'{self.inbox}.{secrets.token_hex(8)}', []
        self.awaited[reply] = queue.Queue()
        self.publish(subject, text, reply)
        with contextlib.suppress(queue.Empty):
            while len(answers) < count:
                answers.append(self.awaited[reply].get(timeout=1))
        del self.awaited[reply]
        return sorted(answers)

    def take_answer(self, subject, text):
        if waiting := self.awaited.get(subject):
            waiting.put(text)

    def stay_connected(self):
        for attempt in itertools.count():
            address = tuple(self.servers[attempt % len(self.servers)].rsplit(':', 1))
            with contextlib.suppress(OSError), socket.create_connection(address, 5) as link:
                self.greet(link)
                self.read(link.makefile('rb'))
            self.node = None
            time.sleep(0.1)

    def greet(self, link):
        link.settimeout(None)
        # A killed server with a stack of its own sends no reset; its host does, at the next probe.
        link.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option in socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_NODELAY:
            link.setsockopt(socket.IPPROTO_TCP, option, 1)
        options = json.dumps({'verbose': False, 'protocol': 1, 'name': self.name})
        with self.lock:
            self.socket = link
            self.connections += 1
            lines = ''.join(line for line, _ in self.subscriptions)
            self.send(f'CONNECT {options}\r\n{lines}PING\r\n')

    def read(self, stream):
        while (line := stream.readline().decode()).endswith('\n'):
            verb, *words = line.split()
            if verb == 'PING':
                self.send('PONG\r\n')
            elif verb == 'INFO':
                info = json.loads(line[4:])
                self.servers = sorted(info.get('connect_urls') or self.servers)
                self.node = info['server_name']
            elif verb == 'MSG':
                subject, sid, *reply, size = words
                if len(payload := stream.read(int(size) + 2)) < int(size) + 2:
                    return
                answer = self.subscriptions[int(sid)][1](subject, payload[:-2].decode())
                if reply and answer is not None:
                    self.publish(reply[0], answer)


def responder(address, name):
    """A client that answers on the subject `hello` with its name."""
    client = Client(address, name)
    client.subscribe('hello', lambda *_: name)
    return client


class Service:
    """An instance by the convention of NATS clients' service libraries (ADR-32)."""

    def __init__(self, client, name, version):
        self.client, self.name, self.id = client, name, secrets.token_hex(4)
        self.about = {'name': name, 'id': self.id, 'version': version, 'metadata': {},
                      'endpoints': []}

    def add_endpoint(self, name, handler):
        """One instance of all gets each request; `handler(text)` returns the answer."""
        figures = {'name': name, 'subject': f'{self.name}.{name}', 'num_requests': 0,
                   'num_errors': 0}

        def handle(_, text):
            figures['num_requests'] += 1
            return handler(text)
        self.client.subscribe(figures['subject'], handle, group='q')
        self.about['endpoints'].append(figures)

    def announce(self):
        def describe(subject, _):
            verb = subject.split('.')[1].lower()
            return json.dumps({'type': f'io.nats.micro.v1.{verb}_response'} | self.about)
        for verb in 'PING', 'INFO', 'STATS':
            for rest in '', f'.{self.name}', f'.{self.name}.{self.id}':
                self.client.subscribe(f'$SRV.{verb}{rest}', describe)
