"""What Wirebird is meant to reach, and whether a comparison says that it does."""

import dataclasses
from collections.abc import Iterator

import memory_nic
import residence
import tables
import workloads

SOCKETS, MEMORY = 'loopback', 'dataplane only'
BEST_PEER = 'the best nats-server'
WIREBIRD, OWN_STACK, REFERENCE = 'wirebird', 'wirebird, own stack', 'reference broker'


@dataclasses.dataclass(frozen=True)
class Figure:
    """One number of the tables."""
    workload: str
    key: str = 'delivered_per_second'
    server: str = WIREBIRD
    path: str = SOCKETS

    def reports(self, results):
        """Of its runs; None where it was not measured."""
        if self.server == BEST_PEER:
            return tables.best_nats_server(results, self.path, self.workload, self.key)
        for (path, server, workload), reports in results.items():
            if (path, server, workload.name) == (self.path, self.server, self.workload):
                return reports
        return None


@dataclasses.dataclass(frozen=True)
class Target:
    figure: Figure
    bound: float
    over: Figure = None      # the bound is for the ratio to this
    is_most: bool = False    # the bound is the most that it may be
    unit: str = ''

    def row(self, results):
        """The cells of a row; None where something of it was not measured."""
        figures = [self.figure, self.over] if self.over else [self.figure]
        runs = [figure.reports(results) for figure in figures]
        if None in runs:
            return None
        name = f'{self.figure.workload}{self.what()}'
        sign = '≤' if self.is_most else '≥'
        bound = f'{sign} {self.shown(self.bound)}'
        if any(all(report['faults'] for report in reports) for reports in runs):
            return name, bound, 'failed', 'no'
        value, *other = (tables.median_and_spread(reports, figure.key)[0]
                         for reports, figure in zip(runs, figures))
        if other == [0]:
            return None
        value /= other[0] if other else 1
        is_met = value <= self.bound if self.is_most else value >= self.bound
        return name, bound, self.shown(value), 'yes' if is_met else 'no'

    def what(self):
        key = {'delivered_per_second': '', 'requests_per_second': ''}.get(
            self.figure.key, ', ' + self.figure.key.removesuffix('_us').replace('_', ' '))
        place = '' if self.figure.path == SOCKETS else f', {self.figure.path}'
        if self.figure.path == memory_nic.PATH:
            return f'{place}, {self.figure.server}, over kernel sockets'
        if not self.over:
            return key + place
        over = self.over.server if self.over.server != self.figure.server else self.over.workload
        return f'{key}{place}, over {over}'

    def shown(self, value):
        return f'{value:.2f}×' if self.over else f'{tables.short(value)}{self.unit}'


@dataclasses.dataclass(frozen=True)
class Either:
    """Is met if one of two targets for the same figure is."""
    first: Target
    second: Target

    def row(self, results):
        one, other = self.first.row(results), self.second.row(results)
        if not one or not other:
            return one or other
        return (f'{one[0]} or {self.second.over.workload}', f'{one[1]} or {other[1]}',
                f'{one[2]}, {other[2]}', 'yes' if 'yes' in (one[3], other[3]) else 'no')


def over_before(bound: float, figure: Figure, **more) -> Target:
    earlier = dataclasses.replace(figure, server=figure.server.replace(WIREBIRD, 'before'))
    return Target(figure, bound, earlier, **more)


# The gains of mixed traffic and of a quiet client are over release c6165be, given as --before.
MIXED_GAINS = {'1 worker': 1.5, '4 workers': 2, '3 nodes': 2, '3 nodes of 4 workers': 2.75}
TRANSPORTS = ((WIREBIRD, SOCKETS), (OWN_STACK, 'TAP'), (OWN_STACK, MEMORY))


def mixed_targets() -> Iterator[Target]:
    for layout, gain in MIXED_GAINS.items():
        yield over_before(gain, Figure(f'ticks, {layout}'))
        yield over_before(gain, Figure(f'jobs, {layout}'))
        yield over_before(1, Figure(f'replies, {layout}'))
        yield over_before(1 + (gain - 1) / 2, Figure(f'ticks with churn, {layout}'))


def quiet_targets() -> Iterator[Target | Either]:
    for transport in TRANSPORTS:
        idle = Figure(workloads.IDLE, 'round_trip_p50_us', *transport)
        for row in workloads.BESIDE:
            median = Figure(row, 'round_trip_p50_us', *transport)
            yield Either(over_before(0.1, median, is_most=True),
                         Target(median, 3, idle, is_most=True))
            yield over_before(0.25, Figure(row, 'round_trip_p99_us', *transport), is_most=True)


def regression_targets() -> Iterator[Target]:
    """No other rate falls by more than 5 %, and no latency rises."""
    for transport in (*TRANSPORTS, ('wirebird, 2 workers', SOCKETS)):
        for row in workloads.WORKLOADS:
            for key in row.keys if row.group == 'uniform' else ():
                if key.endswith('_per_second'):
                    yield over_before(0.95, Figure(row.name, key, *transport))
                elif key.endswith('_us'):
                    yield over_before(1, Figure(row.name, key, *transport), is_most=True)


def over_peer(bound, workload, key='delivered_per_second', peer=BEST_PEER, **more):
    return Target(Figure(workload, key), bound, Figure(workload, key, peer), **more)


def over_kernel(workload, key='delivered_per_second'):
    """Our TCP on a TAP device beside kernel sockets on the best virtual wire."""
    return Target(Figure(workload, key, OWN_STACK, 'TAP'), 1,
                  Figure(workload, key, path='veth, offloads on'))


def nic_over_sockets(bound, workload, variant):
    return Target(Figure(workload, server=variant, path=memory_nic.PATH), bound, Figure(workload))


def driver_targets() -> Iterator[Target]:
    """DPDK's real drivers beside kernel sockets."""
    for row in ('ticks, 1 worker', '1→1 1 KiB', '1→1 64 KiB', '1→1000 128 B'):
        yield Target(Figure(row, residence.BUSY, OWN_STACK, 'virtio-user'), 0.5,
                     Figure(row, residence.BUSY), is_most=True)
    for row in ('1→1 128 B', '1→1 1 KiB', '1→1000 128 B'):
        yield Target(Figure(row, server=OWN_STACK, path=MEMORY), 0.8, Figure(row))
    requests = '1000 req / 4 resp', 'requests_per_second'
    yield Target(Figure(*requests, OWN_STACK, MEMORY), 6, Figure(*requests))
    yield Target(Figure('open loop 100k/s', 'latency_p50_us', OWN_STACK, MEMORY), 5, is_most=True,
                 unit=' µs')


NIC_BOUNDS = {'1→1 128 B': 2, '1→1 1 KiB': 2.5, '1→1 64 KiB': 3, '1→1000 128 B': 5}

TARGETS = (
    *mixed_targets(),
    *quiet_targets(),
    *driver_targets(),
    *(over_peer(0.9, f'1→1 {size} KiB', peer=REFERENCE) for size in (8, 16, 32, 64)),
    *(nic_over_sockets(bound, row, memory_nic.WARM) for row, bound in NIC_BOUNDS.items()),
    *(nic_over_sockets(1.2, row, memory_nic.COLD) for row in NIC_BOUNDS),
    over_peer(12, '1→1 16 B'),
    over_peer(1.3, '1→1 16 B', peer=REFERENCE),
    over_peer(2, '1→1 1 KiB'),
    *(over_peer(2, '1→1 ' + size) for size in ('8 KiB', '64 KiB', '1 MiB')),
    over_peer(9, '1→8 16 B'),
    over_peer(4.5, '1→1000 128 B'),
    over_peer(6, '10×(1→10) 128 B'),
    Target(Figure('10×(1→10) 128 B'), 12e6, unit='/s'),
    over_peer(4, '50 subjects in turn, 16 B'),
    over_peer(2.8, '1000 req / 4 resp', 'requests_per_second'),
    Target(Figure('1000 req / 4 resp', 'requests_per_second', OWN_STACK, MEMORY), 3,
           Figure('1000 req / 4 resp', 'requests_per_second', BEST_PEER)),
    over_peer(0.6, 'open loop 100k/s', 'latency_p50_us', is_most=True),
    over_peer(0.8, 'open loop 100k/s', 'latency_p99_us', is_most=True),
    over_peer(0.35, 'open loop 1k/s', 'latency_p50_us', is_most=True),
    over_peer(1.2, 'busy neighbour, 10k/s', 'latency_p90_us', is_most=True),
    Target(Figure('open loop 1k/s', 'server_cpu_percent'), 10, is_most=True, unit=' %'),
    Target(Figure('1→1 128 B, across workers', 'server_cpu_ns_per_message', 'wirebird, 2 workers'),
           1.7, Figure('1→1 128 B', 'server_cpu_ns_per_message'), is_most=True),
    Target(Figure('1→8 16 B, 10 k SUB+UNSUB/s'), 0.9, Figure('1→8 16 B')),
    Target(Figure('1→1 16 B', server=OWN_STACK, path=MEMORY), 25e6, unit='/s'),
    Target(Figure('residence at 5 M/s, 16 B', 'residence_p50_us', OWN_STACK, MEMORY), 2,
           is_most=True, unit=' µs'),
    Target(Figure('idle', 'server_cpu_percent'), 2, is_most=True, unit=' %'),
    *(over_kernel('1→1 ' + size) for size in ('16 B', '128 B', '1 KiB', '8 KiB', '64 KiB')),
    over_kernel('1→8 16 B'),
    over_kernel('1→1000 128 B'),
    over_kernel('1000 req / 4 resp', 'requests_per_second'),
    *regression_targets(),
)


def table(results):
    """Markdown lines: one row for each target whose figures were measured."""
    rows = [row for target in TARGETS if (row := target.row(results))]
    if not rows:
        return
    yield '\nTargets, medians\n\n| workload | target | measured | met |\n|---|---|---|---|'
    for row in rows:
        yield '| ' + ' | '.join(row) + ' |'
