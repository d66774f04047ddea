# mypy: allow-untyped-calls
"""The HTTP gateway. A user of nats-server puts nginx in front of an HTTP service instead."""

import contextlib
import http.client
import subprocess

from common import processes, servers
from features.trial import LARGE, SMALL, Row, Trial, Turn, require
from measurements.gateway import PROXY, start_nginx
from tests import harness
from tests.control.services import stage

CONNECTIONS = 64


def start_gateway(trial: Trial, address: str, body: str, is_subject: bool) -> int:
    """Returns the port on which /web/body leads to the service."""
    port = int(harness.free_port())
    if not trial.is_ours:
        with processes.on_server_cpu():
            trial.processes.append(start_nginx(PROXY % (f'server {address};', port)))
        return port
    server = trial.start(f'services {{ gateway: "127.0.0.1:{port}" }}')
    if is_subject:
        processes.Background(trial.program, 'reply', 'web.body', body, '--server',
                             servers.address_of(server), stdout=subprocess.DEVNULL)
        client = server.client()
        harness.wait_for('the service', lambda: not client.request('web.body').is_no_responders)
    else:
        stage.announce(server, 'web', 'web0', address=address)
    return port


def load(trial: Trial, is_subject: bool, sizes: range, connections: int) -> Turn:
    def burst(count: int) -> None:
        for client in clients[:count]:
            client.send(b'GET /web/body HTTP/1.1\r\nHost: localhost\r\n\r\n')
        for client in clients[:count]:
            require(client.read_through(b'\r\n\r\n').startswith(b'HTTP/1.1 200'), 'a refusal')
            client.read_until(lambda: len(client.received) >= len(body))
            require(client.received == body, 'a wrong response')
            client.received = b''

    def is_served() -> bool:
        with contextlib.suppress(ConnectionError):
            return bool(harness.ask(http.client.HTTPConnection('127.0.0.1', port), 'GET',
                                    '/web/body')[0] == 200)
        return False

    body, folder = trial.payloads(1, sizes)[0], stage.folder()
    (folder / 'body').write_bytes(body)
    address = f'127.0.0.1:{harness.free_port()}'
    processes.use_generator_cpu()
    start_nginx(f'server {{ listen {address}; root {folder}; }}')
    port = start_gateway(trial, address, body.decode(), is_subject)
    harness.wait_for('the gateway', is_served)
    clients = [harness.Connection(port) for _ in range(connections)]
    return trial.in_bursts(burst, connections)


ROWS = [
    Row(f'HTTP gateway: to {name}, {shape}', load, (is_subject, sizes, connections), count,
        instead='nginx to an HTTP service')
    for name, is_subject in (('an HTTP service', False), ('a subject', True))
    for shape, sizes, connections, count in (
        ('lone', SMALL, 1, 250), (f'{CONNECTIONS} clients', SMALL, CONNECTIONS, 1000),
        (f'{CONNECTIONS} clients, large', LARGE, CONNECTIONS, 400))]
