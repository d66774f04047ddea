"""A relay between a node and its real storage engine, which lets a test choose what arrives late.

The relay has no thread and no timer. It forwards only while the node and the engine are idle, so
the order of events does not depend on the speed of the machine. That also closes the engine's own
races, such as the one between an acknowledgement in its queue and the next API request."""

import contextlib
import os
import re
import socket

from tests.engine import engines
from tests.harness import cleanup, folder, wait_for
from tests.harness.processes import descendants_of, program_of

STEP_ENDS = re.compile(rb'P[IO]NG\r\n'), re.compile(rb'MSG [^\n]*\n[^\n]*\n(?=LS\+ )')


def read(path):
    with open(path, 'rb', buffering=0) as file:
        return file.read(4096)


def is_idle(pids):
    """Whether all threads of these processes were asleep at one moment."""
    def runs():
        """How often each thread has run; None if one of them is not asleep."""
        found = {}
        for pid in pids:
            for thread in os.listdir(f'/proc/{pid}/task'):
                path = f'/proc/{pid}/task/{thread}'
                if read(path + '/stat').rpartition(b') ')[2][:1] != b'S':
                    return None
                found[thread] = read(path + '/schedstat')
        return found

    with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # a thread has ended
        return (first := runs()) is not None and first == runs()
    return False


def wait_until(what, condition):
    wait_for(what, condition, pause=0.0005)


class Direction:
    """One direction of a link. Bytes stay in `held` until the relay releases them."""

    def __init__(self, source, sink):
        self.source, self.sink = source, sink
        self.held, self.released = bytearray(), bytearray()
        source.setblocking(False)
        source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        cleanup.callback(source.close)

    def transfer(self):
        """Reads and writes what is possible without waiting. Returns whether bytes have moved."""
        before = len(self.held), len(self.released)
        with contextlib.suppress(BlockingIOError):
            while piece := self.source.recv(1 << 18):
                self.held += piece
            raise ConnectionError('a link of the engine has closed')
        with contextlib.suppress(BlockingIOError):
            while self.released:
                del self.released[:self.sink.send(self.released)]
        return before != (len(self.held), len(self.released))

    def release(self, end=None):
        self.released += self.held[:end]
        del self.held[:end]

    def release_step(self):
        """A step ends with a PING or a PONG, or where a subscription follows a message."""
        ends = [found.end() for each in STEP_ENDS if (found := each.search(self.held))]
        self.release(min(ends, default=None))


class Relay:
    """Give the node `program` as its engine, and then call start().

    `to_engine` and `to_node` are the directions of the account's link, and `responses` is the
    direction of the system account's link that leads to the node. The direction in `late`, if any,
    moves only when a client waits and nothing else can happen."""

    def __init__(self, engine):
        self.listener = cleanup.enter_context(socket.create_server(('127.0.0.1', 0)))
        self.listener.setblocking(False)
        self.links, self.pids, self.folder = [], [], folder()
        self.to_engine = self.to_node = self.responses = self.late = None
        # An engine before 2.14 has its links in its first configuration, which this script edits.
        self.program = engines.pretending(engines.script(f'''
            for word; do [ "$last" = --config ] && file=$word; last=$word; done
            sed -E 's/@127.0.0.1:[0-9]+/@127.0.0.1:{self.listener.getsockname()[1]}/g' "$file" \\
                > {self.folder}/$$.conf
            grep -o -m 1 '@127.0.0.1:[0-9]*' "$file" >> {self.folder}/addresses
            exec {engine} "$@" --config {self.folder}/$$.conf'''), '2.12.12')

    def start(self, node):
        """Forwards everything until the node is ready. On a busy machine, either end may give up a
        link during its handshake, and the engine then opens another."""
        def is_ready():
            with contextlib.suppress(BlockingIOError):
                self.connect(self.listener.accept()[0])
            for link in list(self.links):
                try:
                    self.forward(link)
                except ConnectionError:
                    self.links.remove(link)
                    for each in link:
                        each.source.close()
            return node.is_ready() and node.has_logged('The storage engine is ready')

        wait_for('the links of the engine', is_ready)
        assert self.to_node and self.responses
        self.pids = [node.child.pid, *(pid for pid in descendants_of(node.child.pid)
                                       if program_of(pid).startswith('nats-server'))]

    def connect(self, engine):
        port = int((self.folder / 'addresses').read_text().split(':')[-1])
        node = socket.create_connection(('127.0.0.1', port))
        self.links.append((Direction(node, engine), Direction(engine, node)))

    def forward(self, link):
        for each in link:
            each.transfer()
            if b'"user":"$G"' in each.held:  # the engine's CONNECT
                self.to_engine, self.to_node = link
            elif b'"user":"$SYS"' in each.held:
                self.responses = link[1]
            each.release()
            each.transfer()

    def transfer(self):
        return any([each.transfer() for link in self.links for each in link])

    def settle(self):
        """Returns when all that is left to happen depends on the late direction.

        While the relay holds a response, the engine can send megabytes of the deliveries behind
        that response. So the node reads the responses first, unless they are the late direction."""
        while True:
            wait_until('an idle node and engine', lambda: (
                not self.transfer() and is_idle(self.pids) and not self.transfer()))
            prompt = [each for link in self.links for each in link
                      if each.held and each is not self.late]
            if not prompt:
                return
            for each in [self.responses] if self.responses in prompt else prompt:
                each.release()
            self.transfer()

    def advance_until(self, condition):
        """Releases as little of the late direction as the condition needs."""
        def step():
            self.settle()
            if not (is_met := condition()) and self.late:
                self.late.release_step()
            return is_met

        wait_until('a message', step)
