# mypy: allow-untyped-calls
"""A row of the table, and what its load gets in order to measure one contender."""

import dataclasses
import pathlib
import random
import string
from collections.abc import Callable
from typing import Any, NamedTuple

from common import processes, servers, usage
from common.options import Options
from common.processes import Failure, Report
from common.servers import Server
from tests import harness
from tests.links.relay import json_messages

# The goals limit the ratio to nats-server's CPU time. It is EQUAL for an operation that passes
# through the storage engine or through public-key code.
HALF, EQUAL = 0.5, 1.0
SMALL, LARGE = range(64, 193), range(16 << 10, 24 << 10)  # bytes of payloads
BURST_BYTES = 256 << 10  # that a client in Python sends before it reads
UNSYNCED = 'sync_interval: "2m"'


class Cost(NamedTuple):
    cpu_seconds: float
    operations: int
    memory_bytes: float | None = None  # replaces the memory of the trial's processes


# Performs so many operations, and fails unless they have had their effect.
Turn = Callable[[int], Cost]


@dataclasses.dataclass(frozen=True)
class Row:
    """`load` prepares a contender, and returns its turn. It gets a Trial and the `arguments`."""

    name: str
    load: Callable[..., Turn]
    arguments: tuple[object, ...]
    count: int  # of operations in a turn
    goal: float = HALF
    population: int = 0  # of clients, accounts or the like, which the load creates beforehand
    holds: bool = False  # Each operation leaves something behind, whose memory the row reports.
    instead: str = ''  # what a user of nats-server does, if that lacks the feature


@dataclasses.dataclass(frozen=True)
class Contender:
    program: str
    workers: int = 0  # of Wirebird
    go_threads: int | None = None  # of nats-server
    scale: int = 1  # of the row's population, or of its count if it has no population


class Trial:
    """One contender in one row. The trials of a row draw the same sizes and subjects."""

    def __init__(self, options: Options, row: Row, contender: Contender) -> None:
        self.options, self.program, self.workers = options, contender.program, contender.workers
        self.is_ours = contender.go_threads is None
        self.random = random.Random(f'{options.seed} {row.name}')
        self.count = max(min(2, row.count), row.count // options.divisor)
        self.population = contender.scale * max(2, round(
            row.population * self.random.uniform(0.9, 1.1) / options.divisor))
        if not row.population:
            self.count *= contender.scale
        self.processes: list[usage.Running] = []  # whose CPU time and memory count
        self.has_overhead = False  # A turn includes a cost that does not depend on its count.

    def token(self) -> str:
        return ''.join(self.random.choices(string.ascii_lowercase, k=self.random.randint(4, 8)))

    def subject(self, separator: str = '.') -> str:
        return separator.join(self.token() for _ in range(3))

    def size(self, sizes: range) -> int:
        return self.random.choice(sizes)

    def payloads(self, count: int, sizes: range) -> list[bytes]:
        """Returns different pieces of JSON, so that compression has a realistic job."""
        lengths = [self.size(sizes) for _ in range(count)]
        records = min(sum(lengths), 2 * BURST_BYTES) // 150 + 1
        text = ''.join(json_messages(records, self.random.random())).encode()
        pieces, at = [], 0
        for length in lengths:
            at = at if at + length <= len(text) else 0
            pieces.append(text[at:at + length])
            at += length
        return pieces

    def flags(self) -> tuple[str, ...]:
        """A worker that polls between messages would be charged for the time of the clients."""
        return ('--workers', str(self.workers), '--cores', 'any',
                '--idle', 'sleep') if self.is_ours else ()

    def jetstream(self, setting: str = UNSYNCED) -> str:
        """Returns the configuration of a new store."""
        engine = f'jetstream_engine: "{self.options.peer()}"\n' if self.is_ours else ''
        return f'jetstream {{ store_dir: "{harness.folder()}"\n{setting} }}\n{engine}'

    def start(self, config: str = '', *flags: object, **settings: Any) -> Server:
        server = servers.start(self.program, *self.flags(), *flags, config=config or None,
                               **settings)
        self.processes.append(server)
        return server

    def own_program(self, target: str) -> str:
        """Returns another program of the contender's build, or of --build for nats-server."""
        binary = self.program if self.is_ours else self.options.path_of('binary')
        path = pathlib.Path(binary).parents[1] / target
        if not path.is_file():
            raise Failure(f'{path} is missing')
        return str(path)

    def cpu_seconds(self) -> float:
        usage.wait_until_asleep(*self.processes)
        return usage.cpu_seconds(*self.processes)

    def metered(self, work: Callable[[int], object], each: int = 1) -> Turn:
        """Returns a turn that calls `work` with its count. `each` is the number of operations for
        one of that count, such as the deliveries of a message."""
        def turn(count: int) -> Cost:
            began = self.cpu_seconds()
            work(count)
            return Cost(self.cpu_seconds() - began, count * each)
        return turn

    def repeated(self, operation: Callable[[], object], each: int = 1) -> Turn:
        return self.metered(lambda count: [operation() for _ in range(count)], each)

    def in_bursts(self, burst: Callable[[int], object], most: int, each: int = 1) -> Turn:
        """Calls `burst` with numbers up to `most`, whose sum is the turn's count."""
        return self.metered(lambda count: [burst(min(most, count - done))
                                           for done in range(0, count, most)], each)

    def bench(self, *arguments: object) -> Report:
        """Runs wirebird-bench, which fails if a message is lost, doubled, reordered or garbled."""
        return processes.run_json(self.options.path_of('load'), *arguments, '--json',
                                  timeout=servers.LOAD_TIMEOUT_SECONDS)

    def bench_turn(self, address: str, *arguments: object, each: int = 1) -> Turn:
        self.has_overhead = True  # the tool's logins and subscriptions
        return self.metered(
            lambda count: self.bench(*arguments, '--server', address, '--count', count), each)


def require(condition: object, failure: str) -> None:
    if not condition:
        raise Failure(failure)
