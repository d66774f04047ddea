"""The workloads of a comparison, in the order of its tables."""

import dataclasses

from common.processes import Report
from comparison import paths

GROUPS = ('mixed', 'quiet', 'uniform')
LATENCY = ('latency_p50_us', 'latency_p99_us')
ROUND_TRIP = ('round_trip_p50_us', 'round_trip_p99_us')


@dataclasses.dataclass(frozen=True)
class Workload:
    name: str
    arguments: str  # of the load tool
    keys: tuple[str, ...] = ('delivered_per_second',)  # the figures that tables show
    group: str = 'uniform'
    workers: int = 1  # With more, only Wirebird runs it.
    nodes: int = 1
    path: str = ''  # the only one on which it runs
    neighbour: bool = False  # whether another process uses a fifth of the server's CPU


Results = dict[tuple[str, str, Workload], list[Report]]  # the rounds, by path, server and workload

LAYOUTS = {'1 worker': (1, 1), '4 workers': (4, 1), '3 nodes': (1, 3),  # workers and nodes
           '3 nodes of 4 workers': (4, 3), '3 nodes of 16 workers': (16, 3)}
MIXED = {'ticks': 'ticks', 'jobs': 'jobs', 'replies': 'replies',
         'ticks with churn': 'ticks --churn 10k'}
QUIET = {
    'quiet client alone': '--publishers 0',
    # With one subject, the generator would be slower than the server.
    'quiet client beside 1 publisher': '--subjects 50 --in-turn',
    'quiet client beside 200 k subjects': '--subjects 200k --in-turn',
    'quiet client beside 32 publishers': '--publishers 32 --subscribers 32 --subjects 32',
}
PAYLOADS = {'1→1 16 B': 16, '1→1 128 B': 128,
            **{f'1→1 {size} KiB': size << 10 for size in (1, 8, 16, 32, 64)}, '1→1 1 MiB': 1 << 20}
# A quiet client turns the worker's long reads off.
PAYLOADS_BESIDE_QUIET = {f'quiet client beside {size} KiB': size for size in (8, 64)}
RATES = {f'open loop {rate}k/s': 1000 * rate for rate in (1, 10, 100, 500)}

WORKLOADS = {workload.name: workload for workload in (
    *(Workload(f'{traffic}, {layout}', f'{arguments} --spread', group='mixed', workers=workers,
               nodes=nodes, path='' if workers == nodes == 1 else paths.LOOPBACK)
      for layout, (workers, nodes) in LAYOUTS.items() for traffic, arguments in MIXED.items()),
    *(Workload(name, f'quiet --size 16 {load}', ROUND_TRIP, group='quiet')
      for name, load in QUIET.items()),
    *(Workload(name, f'throughput --size {size}') for name, size in PAYLOADS.items()),
    *(Workload(name, f'quiet --size {size}KiB', group='quiet')
      for name, size in PAYLOADS_BESIDE_QUIET.items()),
    # The two connections belong to different workers, because workers take them in turn.
    Workload('1→1 128 B, across workers', 'throughput --size 128', workers=2, path=paths.LOOPBACK),
    Workload('1→1 8 KiB, 4 workers', 'throughput --size 8192', workers=4, path=paths.LOOPBACK),
    Workload('1→8 16 B', 'throughput --size 16 --subscribers 8'),
    Workload('1→8 16 B, 10 k SUB+UNSUB/s', 'throughput --size 16 --subscribers 8 --churn 10k'),
    Workload('1→1000 128 B', 'fanout --size 128'),
    Workload('10×(1→10) 128 B',
             'throughput --size 128 --publishers 10 --subscribers 100 --subjects 10'),
    Workload('50 subjects in turn, 16 B', 'throughput --size 16 --subjects 50 --in-turn'),
    Workload('1 M subjects in turn, 16 B', 'throughput --size 16 --subjects 1M --in-turn'),
    Workload('1000 req / 4 resp', 'request --size 128', ('requests_per_second',)),
    # On a fresh connection, the sender's kernel waits for an ACK after ten segments.
    Workload('300 writes, 10 k/s', 'latency --size 16 --rate 10k --count 300', LATENCY),
    Workload('idle', 'idle', ('server_cpu_percent',)),
    *(Workload(name, f'latency --size 128 --rate {rate}', LATENCY) for name, rate in RATES.items()),
    Workload('busy neighbour, 10k/s', 'latency --size 128 --rate 10k',
             ('latency_p50_us', 'latency_p90_us', 'latency_p99_us'), path=paths.LOOPBACK,
             neighbour=True),
    # This uses the worker's clock, because the load tool's latency includes its own iterations.
    Workload('residence at 5 M/s, 16 B', 'latency --size 16 --rate 5M',
             ('residence_p50_us', 'residence_p999_us'), path=paths.MEMIF),
)}
