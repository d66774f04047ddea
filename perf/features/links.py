# mypy: allow-untyped-calls
"""Routes, leaf connections and gateways. The figures are those of both servers."""

import itertools
from collections.abc import Callable

from common import servers
from common.servers import Server
from features import bursts, messages, subscriptions
from features.trial import LARGE, SMALL, Row, Trial, Turn
from measurements import compression, leaf_hub
from measurements.links import LINKS
from tests import harness
from tests.harness import certificates

Link = Callable[[Trial], tuple[Server, Server]]  # returns the dialling and the listening server

LEAF, GATEWAY = LINKS.values()


def connected(trial: Trial, listening: str, dialling: str) -> tuple[Server, Server]:
    listener, dialler = trial.start(listening), trial.start(dialling)
    harness.settle([dialler.client()], [listener.client()])
    return dialler, listener


def from_templates(templates: tuple[str, str]) -> Link:
    def link(trial: Trial) -> tuple[Server, Server]:
        ports = {'port': harness.free_port(), 'other': harness.free_port()}
        return connected(trial, templates[0] % ports, templates[1] % ports)
    return link


def route(more: Callable[[], str] = str) -> Link:
    def link(trial: Trial) -> tuple[Server, Server]:
        block = f'cluster {{ name: c, listen: "127.0.0.1:%(LISTEN)d"\n{more()}\n'
        return from_templates((block.replace('LISTEN', 'port') + '}',
                               block.replace('LISTEN', 'other')
                               + 'routes: ["nats://127.0.0.1:%(port)d"] }'))(trial)
    return link


def compressed_leaf(mode: str) -> Link:
    def link(trial: Trial) -> tuple[Server, Server]:
        port = harness.free_port()
        return connected(trial, *compression.configurations(mode, port, port))
    return link


def path_over(link: Link) -> messages.Path:
    def path(trial: Trial) -> tuple[object, ...]:
        sender, receiver = map(servers.address_of, link(trial))
        return receiver, '--publish-to', sender, '--subject', trial.subject()
    return path


def json_over(trial: Trial, link: Link, sizes: range, is_lone: bool) -> Turn:
    subject, (publisher, reader) = trial.subject(), (each.client() for each in link(trial))
    harness.settle([publisher], [reader.subscribe(subject, bursts.SID)])
    return bursts.deliveries(trial, publisher.send, [reader], subject, sizes, is_lone)


def leaf_logins(trial: Trial) -> Turn:
    port, numbers, accounts = harness.free_port(), itertools.count(), 50
    trial.start(leaf_hub.configuration(port, accounts))
    return trial.metered(lambda count: leaf_hub.connect_all(
        port, [leaf_hub.handshake(each, accounts, 5) for each in itertools.islice(numbers, count)]))


PLAIN_LINKS = {'route': route(), 'leaf': from_templates(LEAF), 'gateway': from_templates(GATEWAY)}
JSON_SHAPES = {'lone': (SMALL, True, 300), 'bulk': (SMALL, False, 15_000),
               'bulk, large': (LARGE, False, 120)}

ROWS = [
    *(row for name, link in PLAIN_LINKS.items()
      for row in messages.throughput(f'links: {name}', path_over(link),
                                     ('lone', 'bulk', 'bulk, large'))),
    *messages.throughput('links: route with TLS', path_over(route(certificates.block)),
                         messages.SMALL_SHAPES),
    *(Row(f'links: {name}, {shape}', json_over, (link, *JSON_SHAPES[shape][:2]),
          JSON_SHAPES[shape][2])
      for name, link, shapes in (
          ('route with s2_fast', route(lambda: 'compression: s2_fast'), ['bulk']),
          ('leaf with s2_fast', compressed_leaf('s2_fast'), list(JSON_SHAPES)),
          ('leaf with s2_better', compressed_leaf('s2_better'), list(JSON_SHAPES)),
          ('leaf with s2_best', compressed_leaf('s2_best'), ['bulk']),
          ('leaf over WebSocket with deflate', compressed_leaf('ws_compression'), ['lone', 'bulk']))
      for shape in shapes),
    *(subscriptions.row(f'links: {name}', subscriptions.across(link), 'literal', shape)
      for name, link in PLAIN_LINKS.items() for shape in (subscriptions.BULK, subscriptions.HELD)),
    Row('links: idle leaf connection', leaf_logins, (), 100, holds=True),
]
