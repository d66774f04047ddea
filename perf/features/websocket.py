# mypy: allow-untyped-calls
"""WebSocket clients, with and without TLS and permessage-deflate."""

import types
from collections.abc import Callable

from common.servers import Server
from features import bursts
from features.trial import LARGE, SMALL, Row, Trial, Turn, require
from tests import harness
from tests.harness import certificates
from tests.websocket import peer

PLAIN, TLS, DEFLATE = 'plain', 'TLS', 'deflate'


def start(trial: Trial, kind: str) -> tuple[Server, Callable[[], peer.Peer]]:
    """Returns the server, and a function that logs a browser in."""
    def log_in() -> peer.Peer:
        browser: peer.Peer = peer.logged_in(listener, peer.DEFLATE if kind == DEFLATE else None)
        harness.cleanup.callback(close, browser)
        require(('sec-websocket-extensions' in browser.headers) == (kind == DEFLATE),
                'the server has not agreed to the wanted compression')
        return browser

    port = harness.free_port()
    listener = types.SimpleNamespace(address=('127.0.0.1', port), is_secure=kind == TLS,
                                     is_ours=trial.is_ours)
    security = certificates.block() if kind == TLS else 'no_tls: true'
    return trial.start(f'websocket {{ listen: "127.0.0.1:{port}", compression: true\n{security} }}'
                       ), log_in


def close(browser: peer.Peer) -> None:
    browser.input.close()
    browser.socket.close()


def subscribed(browser: peer.Peer, subject: str) -> peer.Peer:
    browser.command(f'SUB {subject} {bursts.SID}\r\n'.encode())
    return browser


def to_browsers(trial: Trial, kind: str, sizes: range, is_lone: bool, is_crowd: bool) -> Turn:
    (server, log_in), subject = start(trial, kind), trial.subject()
    browsers = [subscribed(log_in(), subject) for _ in range(trial.population if is_crowd else 1)]
    return bursts.deliveries(trial, server.client().send, browsers, subject, sizes, is_lone)


def from_browser(trial: Trial, kind: str, sizes: range, is_lone: bool) -> Turn:
    def send(data: bytes) -> None:
        if kind == DEFLATE:
            browser.send(peer.deflated(data), peer.FINAL | peer.COMPRESSED | peer.BINARY)
        else:
            browser.send(data)

    (server, log_in), subject = start(trial, kind), trial.subject()
    browser, reader = log_in(), server.client().subscribe(subject, bursts.SID)
    return bursts.deliveries(trial, send, [reader], subject, sizes, is_lone)


def login(trial: Trial, is_held: bool) -> Turn:
    _, log_in = start(trial, PLAIN)
    if is_held:
        return trial.repeated(log_in)
    return trial.repeated(lambda: close(log_in()))


ROWS = [
    *(Row(f'WebSocket: {kind}, to a browser, {shape}', to_browsers, (kind, sizes, is_lone, False),
          count)
      for kind in (PLAIN, TLS, DEFLATE)
      for shape, sizes, is_lone, count in (('lone', SMALL, True, 400),
                                           ('bulk', SMALL, False, 20_000),
                                           ('bulk, large', LARGE, False, 200))),
    *(Row(f'WebSocket: {kind}, from a browser, {shape}', from_browser, (kind, SMALL, is_lone),
          count)
      for kind in (PLAIN, DEFLATE)
      for shape, is_lone, count in (('lone', True, 300), ('bulk', False, 20_000))),
    *(Row(f'WebSocket: {kind}, to 100 browsers, {shape}', to_browsers, (kind, sizes, True, True),
          count, population=100)
      for kind, shape, sizes, count in ((PLAIN, 'lone', SMALL, 15), (DEFLATE, 'lone', SMALL, 15),
                                        (DEFLATE, 'lone, large', LARGE, 2))),
    Row('WebSocket: login, lone', login, (False,), 100),
    Row('WebSocket: idle client', login, (True,), 150, holds=True),
]
