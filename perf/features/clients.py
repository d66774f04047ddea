# mypy: allow-untyped-calls
"""The library and the commands. The CPU time is that of the client, whose memory is not measured.

Each client talks to its own project's server.
"""

import functools
import math
import shutil
import subprocess

from common import processes, servers
from common.options import ROOT
from features import bursts, messages
from features.operations import reaped_seconds
from features.trial import SMALL, Cost, Row, Trial, Turn, require
from measurements.client_calls import BULK
from tests import harness

LIBRARY_PROGRAM = 'perf/client/calls_cpu'
INPUT = range(800_000, 1_000_000)  # bytes
CLI = 'a minimal program in Go'


def library(trial: Trial, scheme: str, kind: str, open_calls: int) -> Turn:
    """The program fails unless each call succeeds. Its messages have 128 bytes."""
    def turn(count: int) -> Cost:
        report = processes.run_json(program, 'libwirebird' if trial.is_ours else 'libnats', kind,
                                    open_calls, count, url, timeout=servers.LOAD_TIMEOUT_SECONDS)
        return Cost(report['cpu_us'] * count / 1e6, count, math.nan)

    program = trial.own_program(LIBRARY_PROGRAM)
    url = messages.local_url(trial, scheme, '' if kind == 'request' else trial.jetstream())
    if kind == 'request':
        with processes.on_server_cpu():
            service = processes.Background(program, 'serve', url)
        service.read_line('serving')
    return turn


@functools.cache
def go_program() -> str:
    if not shutil.which('go'):
        raise harness.Skipped('Go is missing; run tools/setup perf')
    program = ROOT / 'build/go/commands'
    processes.run('env', 'GO111MODULE=off', 'GOPATH=/usr/share/gocode', 'go', 'build', '-o',
                  program, ROOT / 'perf/features/commands.go')
    return str(program)


class Commands:
    """Starts a server, and runs the commands of its project against it."""

    def __init__(self, trial: Trial) -> None:
        self.program = trial.program if trial.is_ours else go_program()
        self.server, self.subject = trial.start(), trial.subject()
        self.client, self.output = self.server.client(), harness.folder() / 'output'

    def start(self, name: str, *words: str, stdin: int | None = None) -> 'subprocess.Popen[bytes]':
        """A `preexec_fn` would charge the command for a fork of this program."""
        with self.output.open('wb') as output:
            child = subprocess.Popen(
                [self.program, name, self.subject, *words, '--no-context', '--server',
                 servers.address_of(self.server)], stdin=stdin or subprocess.DEVNULL, stdout=output,
                stderr=subprocess.STDOUT)
        harness.cleanup.callback(child.wait)
        harness.cleanup.callback(child.kill)
        return child

    def finish(self, child: 'subprocess.Popen[bytes]', wanted: bytes = b'') -> float:
        """Returns the command's CPU time."""
        began = reaped_seconds()
        code, output = child.wait(harness.PATIENCE), self.output.read_bytes()
        require(code == 0 and wanted in output, f'{child.args!r} has printed {output[-300:]!r}')
        return reaped_seconds() - began


def publish(trial: Trial, is_from_input: bool) -> Turn:
    def run() -> float:
        if is_from_input:
            with file.open('rb') as source:
                child = commands.start('pub', stdin=source.fileno())
        else:
            child = commands.start('pub', body.decode())
        require(commands.client.take().data == body, 'another message has arrived')
        return commands.finish(child)

    commands, file = Commands(trial), harness.folder() / 'input'
    body = trial.random.randbytes(trial.size(INPUT if is_from_input else SMALL) // 2).hex().encode()
    file.write_bytes(body)
    commands.client.subscribe(commands.subject)
    return lambda count: Cost(sum(run() for _ in range(count)), count, math.nan)


def request(trial: Trial) -> Turn:
    def run() -> float:
        child = commands.start('req', trial.token())
        commands.client.publish(commands.client.take().reply, answer := trial.subject())
        return commands.finish(child, answer.encode())

    commands = Commands(trial)
    commands.client.subscribe(commands.subject)
    return lambda count: Cost(sum(run() for _ in range(count)), count, math.nan)


def subscribe(trial: Trial) -> Turn:
    def turn(count: int) -> Cost:
        child = commands.start('sub', '--count', str(count))
        harness.wait_for('the subscription', lambda: any(
            commands.subject in each.get('subscriptions_list', ())
            for each in commands.server.json_of('/connz?subs=1')['connections']))
        commands.client.send(bursts.frame(f'PUB {commands.subject}', body) * count)
        seconds = commands.finish(child)
        harness.expect(commands.output.read_bytes().count(body), count)
        return Cost(seconds, count, math.nan)

    commands, body = Commands(trial), trial.payloads(1, SMALL)[0]
    return turn


ROWS = [
    *(Row(f'library: {name}{path}, {shape}', library, (scheme, kind, open_calls), count,
          instead='libnats' + (' on TCP' if path else ''))
      for name, kind, path, scheme in (
          ('request', 'request', '', 'nats'), ('request', 'request', ' on shared memory', 'shm'),
          ('stored publish', 'store', '', 'nats'), ('pull', 'pull', '', 'nats'))
      for shape, open_calls, count in (('lone', 1, 300), ('bulk', BULK, 6000))),
    Row('commands: pub', publish, (False,), 2, instead=CLI),
    Row('commands: pub of 1 MB from standard input', publish, (True,), 2, instead=CLI),
    Row('commands: req', request, (), 2, instead=CLI),
    Row('commands: sub, bulk', subscribe, (), 30_000, instead=CLI),
]
