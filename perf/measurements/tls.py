# mypy: allow-untyped-calls
"""What TLS 1.3 costs, with AES-128-GCM, X25519 and an ECDSA P-256 certificate.

messages  The rate of one publisher and one subscriber.
waves     Full handshakes and logins. A hundred clients take each step together, which keeps the
          server busy.
clients   The memory of idle clients, which have connected one by one.
"""

import contextlib
import functools
import ssl
from collections.abc import Callable
from typing import TypeVar

from common import processes, servers, usage
from common.options import Options, Parser
from common.processes import Failure
from common.rounds import Figures, Metric, side_by_side
from common.servers import Server
from common.tables import Output
from tests import harness
from tests.harness import certificates

WAVE = 100
Result = TypeVar('Result')


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.load_tool()
    parser.rounds()
    parser.number('--messages', 1_000_000, 10_000)
    parser.number('--clients', 2000, 50)
    parser.rows(PARTS)


@functools.cache
def context_of(certificate: str | None = None) -> ssl.SSLContext:
    # A machine's OpenSSL may prefer a curve that costs ten times as much.
    context: ssl.SSLContext = certificates.context(certificate, curve='X25519')
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def start(program: str) -> tuple[Server, ssl.SSLContext]:
    server, context = servers.start(program, config=certificates.block()), context_of()
    server.client(tls=context).close()  # The first handshake initialises the library.
    return server, context


class SteppedClient:
    """Separates the steps of a login, so that many clients can send theirs at the same moment."""

    def __init__(self, server: Server, context: ssl.SSLContext) -> None:
        self.connection = harness.Connection(server)
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = context.wrap_bio(self.incoming, self.outgoing)

    def finish(self, call: Callable[[], Result]) -> Result:
        while True:
            with contextlib.suppress(ssl.SSLWantReadError):
                return call()
            if not self.incoming.write(self.connection.socket.recv(1 << 16)):
                raise Failure('the server has closed a connection')

    def prepare_hello(self) -> None:
        self.connection.greeted()
        with contextlib.suppress(ssl.SSLWantReadError):
            self.tls.do_handshake()

    def prepare_login(self) -> None:
        self.finish(self.tls.do_handshake)
        self.tls.write(b'CONNECT {"verbose":false}\r\nPING\r\n')

    def send(self) -> None:
        self.connection.send(self.outgoing.read())

    def wait_for_pong(self) -> None:
        while b'PONG' not in self.finish(self.tls.read):
            pass

    STEPS = (prepare_hello, send, prepare_login, send, wait_for_pong)


def log_in_together(server: Server, context: ssl.SSLContext,
                    count: int) -> list[harness.Connection]:
    wave = [SteppedClient(server, context) for _ in range(count)]
    for step in SteppedClient.STEPS:
        for client in wave:
            step(client)
    return [client.connection for client in wave]


@processes.scope()
def messages(options: Options, program: str) -> Figures:
    server, _ = start(program)
    report = servers.bench(options, [server], 'throughput', '--tls', '--size', 1024,
                           '--count', options.messages)
    return {Metric('TLS deliveries of 1 KiB per second', more_is_better=True):
            report['delivered_per_second']}


@processes.scope()
def waves(options: Options, program: str) -> Figures:
    server, context = start(program)
    meter = usage.Meter(server)
    for first in range(0, options.clients, WAVE):
        log_in_together(server, context, min(WAVE, options.clients - first))
    return {Metric(f'TLS handshakes per CPU second, {WAVE} at a time', more_is_better=True):
            options.clients / meter.cpu_seconds()}


@processes.scope()
def clients(options: Options, program: str) -> Figures:
    server, context = start(program)
    meter = usage.Meter(server)
    for _ in range(options.clients):
        server.client(tls=context)
    return {Metric('memory of an idle TLS client', 'B'): meter.added_bytes() / options.clients}


PARTS = {'messages': messages, 'waves': waves, 'clients': clients}


def measure(options: Options) -> Output:
    yield side_by_side(options, [PARTS[name] for name in options.select(PARTS)])
