# mypy: allow-untyped-calls
"""Starts servers on their CPU, and runs the load tool against them. Needs a processes.scope()."""

import contextlib
import socket
import sys
from collections.abc import Callable
from typing import Any

from common import percentiles, processes
from common.options import Options
from common.processes import Failure, Report
from tests import harness

Server = harness.Server
# The modes of the load tool that report percentiles count their samples under one of these keys.
SAMPLE_COUNTS = ('round_trips', 'measured_messages', 'measured_requests')
LOAD_TIMEOUT_SECONDS = 300  # beyond the duration of a run; it only detects a hang


def start(program: str, *flags: object, **settings: Any) -> Server:
    """The settings are those of the test harness's Server."""
    with processes.on_server_cpu():
        return Server(program, *map(str, flags), preexec_fn=processes.die_with_parent, **settings)


def cluster(program: str, nodes: int, *flags: object, config: Callable[[], str] = str,
            **settings: Any) -> list[Server]:
    """Returns when all nodes have routes to each other. A single node gets no cluster block."""
    if nodes == 1:
        return [start(program, *flags, config=config() or None, **settings)]
    urls = [f'nats://127.0.0.1:{harness.free_port()}' for _ in range(nodes)]
    members = [start(program, '--server_name', f'n{index}', '--cluster_name', 'perf', '--cluster',
                     url, '--routes', ','.join(urls), *flags, config=config() or None,
                     wait='monitoring', **settings) for index, url in enumerate(urls)]
    for member in members:
        # Peers are counted, because nats-server has a pool of routes to each.
        harness.wait_for('the routes', lambda: nodes - 1 == len(
            {route['remote_id'] for route in member.routes()}))
        member.wait_for_status('/healthz')
    return members


def wait_until(server: Server, what: str, condition: Callable[[], object]) -> None:
    """Polls the condition, but fails at once if the server ends."""
    harness.wait_for(what, lambda: server.child.poll() is not None or condition())
    if server.child.poll() is not None:
        raise Failure(f'{server.binary} has ended:\n{server.read_log()}')


def wait_for_greeting(server: Server) -> None:
    def greets() -> bool:
        with contextlib.suppress(OSError), socket.create_connection(
                (server.host, server.port), 2) as probe:
            return probe.recv(4) == b'INFO'
        return False

    wait_until(server, f'an INFO from {address_of(server)}', greets)


def address_of(*nodes: Server) -> str:
    return ','.join(f'{node.host}:{node.port}' for node in nodes)


def bench(options: Options, nodes: list[Server], *arguments: object, seconds: float = 0) -> Report:
    """Runs wirebird-bench, which fails if a message is lost, duplicated, reordered or garbled."""
    duration = ['--seconds', f'{seconds:.3f}', '--warm-up',
                f'{getattr(options, "warm_up", seconds / 4):.3f}'] if seconds else []
    report = processes.run_json(
        options.path_of('load'), *arguments, *duration, '--server', address_of(*nodes), '--json',
        '--pin', processes.GENERATOR_CPU, timeout=LOAD_TIMEOUT_SECONDS + 2 * seconds)
    for warning in report.get('warnings', []):
        print(f'INVALID: {arguments[0]} on {nodes[0].binary}: {warning}', file=sys.stderr)
    return percentiles.screen(report, max(report.get(key, 0) for key in SAMPLE_COUNTS))
