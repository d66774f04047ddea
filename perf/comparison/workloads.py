"""What the comparison measures: a row for each workload, in the order of the tables."""

import dataclasses

GROUPS = ('mixed', 'quiet', 'uniform')


@dataclasses.dataclass(frozen=True)
class Workload:
    name: str
    words: tuple           # mode and options of the load tool
    keys: tuple            # figures of its report that the tables show
    wildcards: bool = False  # the reference broker has none
    workers: int = 0       # for a Wirebird with so many workers only; 0: as it starts by itself
    nodes: int = 1         # for a cluster of so many servers only
    group: str = 'uniform'  # one of GROUPS
    peer_row: str = ''     # the row of nats-server that it is compared with, if not the same
    path: str = ''         # on this path only
    neighbour: bool = False  # another process uses a fifth of the server's CPU meanwhile
    series: str = ''       # plotted together with the other rows of this name...
    at: float = 0          # ...at this place on the axis

    def suits(self, path, server):
        return (self.path in ('', path.name) and self.workers == server.workers
                and self.nodes == server.nodes and (server.wildcards or not self.wildcards)
                and (server.control_socket or not self.wants_residence()))

    def wants_residence(self):
        return self.keys[0].startswith('residence')


def one_to_one(size, at):
    return Workload(f'1→1 {size}', ('throughput', '--size', size.replace(' ', '').rstrip('B')
                                    if size.endswith(' B') else size.replace(' ', '')),
                    ('delivered_per_second',), series='payload', at=at)


def open_loop(rate, at):
    return Workload(f'open loop {rate}/s', ('latency', '--size', '128', '--rate', rate),
                    ('latency_p50_us', 'latency_p99_us'), series='load', at=at)


def rate_of(name, *words, **more):
    return Workload(name, words, ('delivered_per_second',), **more)


# Workers and nodes.
LAYOUTS = {'1 worker': (0, 1), '4 workers': (4, 1), '3 nodes': (0, 3),
           '3 nodes of 4 workers': (4, 3), '3 nodes of 16 workers': (16, 3)}
MIXED = {'ticks': 'ticks', 'jobs': 'jobs', 'replies': 'replies',
         'ticks with churn': 'ticks --churn 10k'}
IDLE = 'quiet client alone'
BESIDE = {
    # With one subject, the generator would be slower than the server.
    'quiet client beside 1 publisher': '--subjects 50 --in-turn',
    'quiet client beside 200 k subjects': '--subjects 200k --in-turn',
    'quiet client beside 32 publishers': '--publishers 32 --subscribers 32 --subjects 32',
}


def mixed(traffic: str, layout: str) -> Workload:
    workers, nodes = LAYOUTS[layout]
    return rate_of(f'{traffic}, {layout}', *MIXED[traffic].split(), '--spread', wildcards=True,
                   workers=workers, nodes=nodes, group='mixed',
                   peer_row=f'{traffic}, {"1 worker" if nodes == 1 else "3 nodes"}')


def quiet(name: str, load: str) -> Workload:
    return Workload(name, ('quiet', '--size', '16', *load.split()),
                    ('round_trip_p50_us', 'round_trip_p99_us'), wildcards=True, group='quiet')


WORKLOADS = (
    *(mixed(traffic, layout) for layout in LAYOUTS for traffic in MIXED),
    quiet(IDLE, '--publishers 0'),
    *(quiet(name, load) for name, load in BESIDE.items()),
    one_to_one('16 B', 16),
    one_to_one('128 B', 128),
    one_to_one('1 KiB', 1 << 10),
    one_to_one('8 KiB', 1 << 13),
    one_to_one('16 KiB', 1 << 14),
    one_to_one('32 KiB', 1 << 15),
    one_to_one('64 KiB', 1 << 16),
    one_to_one('1 MiB', 1 << 20),
    # The two connections belong to different workers, because workers take them in turn.
    rate_of('1→1 128 B, across workers', 'throughput', '--size', '128', workers=2),
    rate_of('1→8 16 B', 'throughput', '--size', '16', '--subscribers', '8'),
    rate_of('1→8 16 B, 10 k SUB+UNSUB/s', 'throughput', '--size', '16', '--subscribers', '8',
            '--churn', '10k'),
    rate_of('1→1000 128 B', 'fanout', '--size', '128'),
    rate_of('10×(1→10) 128 B', 'throughput', '--size', '128', '--publishers', '10',
            '--subscribers', '100', '--subjects', '10'),
    rate_of('50 subjects in turn, 16 B', 'throughput', '--size', '16', '--subjects', '50',
            '--in-turn', wildcards=True),
    rate_of('1 M subjects in turn, 16 B', 'throughput', '--size', '16', '--subjects', '1M',
            '--in-turn', wildcards=True),
    Workload('1000 req / 4 resp', ('request', '--size', '128'), ('requests_per_second',)),
    # On a fresh connection: its sender's kernel waits for an ACK after ten segments.
    Workload('200 writes, 10 k/s', ('latency', '--size', '16', '--rate', '10k', '--count', '200'),
             ('latency_p50_us', 'latency_p99_us')),
    Workload('idle', ('idle',), ('server_cpu_percent',)),
    open_loop('1k', 1e3),
    open_loop('10k', 1e4),
    open_loop('100k', 1e5),
    open_loop('500k', 5e5),
    Workload('busy neighbour, 10k/s', ('latency', '--size', '128', '--rate', '10k'),
             ('latency_p50_us', 'latency_p90_us', 'latency_p99_us'), path='loopback',
             neighbour=True),
    # By the worker's own clock: the load tool's latency holds its own turns too.
    Workload('residence at 5 M/s, 16 B', ('latency', '--size', '16', '--rate', '5M'),
             ('residence_p50_us', 'residence_p999_us'), path='dataplane only'),
)
