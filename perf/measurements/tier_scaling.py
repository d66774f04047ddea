"""Simulates the highest rate of one and three nodes of 1 to 16 workers.

Real workers run in virtual time (tests/simulator), each on a core of its own, so the figures repeat
exactly and are not those of any hardware. Each row names the busiest worker, what it carries and
what takes its time. The exit code is 1 if a target is missed. A whole run takes some minutes.
"""

import pathlib
import sys
from collections.abc import Iterator

from common import processes
from common.options import Options, Parser
from common.plots import Curve, Plot, panel
from common.processes import Report
from common.rounds import ratio
from common.tables import Output, Row, Table

TRAFFIC = {'ticks': 'ticks=1', 'jobs': 'ticks=0', 'requests': 'requests=1'}
ONE_NODE, THREE_NODES, PARALLEL = '1 node', '3 nodes', '3 nodes, parallel connections'
SINGLE, FOUR, LOCAL = '3 nodes, 1 connection', '3 nodes, 4 connections', '3 nodes, local groups'
# Nodes and `connections_per_peer`, where 0 stands for `auto`.
LAYOUTS = {ONE_NODE: (1, 0), THREE_NODES: (3, 0), SINGLE: (3, 1), FOUR: (3, 4), PARALLEL: (3, 16),
           LOCAL: (3, 0)}
TARGETS = {  # times the rate of one worker
    ('jobs', LOCAL, 16): 14, ('requests', LOCAL, 16): 15,
    ('ticks', THREE_NODES, 16): 3.4, ('jobs', THREE_NODES, 16): 4.6,
    ('requests', THREE_NODES, 16): 13, ('jobs', FOUR, 16): 7, ('jobs', PARALLEL, 16): 12}
VARIANTS = {  # the traffic, and a further argument
    'jobs of 8 KiB': ('jobs', 'large=1'),
    **{f'{name}, random placement': (name, 'random_placement=1')
       for name in ('ticks', 'jobs', 'requests')}}
CLOCK_USE_MAX = 0.5  # of the cache line of the lanes' clock, for requests on the largest node
# The terms of tests/simulator/nodes/cost_model.cc.
COSTS = {'messages': ('read_message', 'written_message', 'written_byte', 'cache_miss'),
         'TCP': ('received_frame', 'received_segment', 'received_byte', 'sent_packet'),
         'cache lines': ('awaited_line', 'queued_line', 'streamed_line', 'steered_frame')}

Point = tuple[str, str, int]  # traffic, layout and workers


def add_options(parser: Parser) -> None:
    parser.program('--program', 'tests/simulator/simulated_tier')
    parser.add_argument('--traffic', nargs='+', choices=TRAFFIC, default=list(TRAFFIC))
    parser.number('--workers', [1, 2, 4, 8, 16], [2], 'of each node')
    parser.number('--largest-node', 64, 2, 'workers of the node whose lane clock is judged')
    parser.number('--transfer-ns', 100, about='in which a cache line moves between two cores',
                  allows_zero=True)
    parser.add_argument('--plot', type=pathlib.Path, metavar='SVG', help='also draw the rates')


def simulate(options: Options, traffic: str, layout: str, workers: int, *more: str) -> Report:
    nodes, connections = LAYOUTS[layout]
    # Few workers are cheap to simulate, and need longer to fill their buffers.
    time_us = 1000 if options.brief else max(1500 if traffic == 'requests' else 3000,
                                             24_000 // (nodes * workers))
    return processes.run_json(
        options.path_of('program'), TRAFFIC[traffic], f'nodes={nodes}', f'workers={workers}',
        f'connections={connections}', f'transfer_ns={options.transfer_ns}', f'warm_up_us={time_us}',
        f'local_groups={int(layout == LOCAL)}', f'length_us={time_us}', *more)


def describe_worker(report: Report) -> Row:
    """Returns three cells: the busiest worker, its messages, and the parts of its time."""
    shares = {name: sum(report['costs'].get(term, 0) for term in terms)
              for name, terms in COSTS.items()}
    return (f'{report["worker"]} of node {report["node"]}, links: {report["links"]}',
            ', '.join(f'{rate / 1e6:.1f} {name.replace("_", " ")}'
                      for name, rate in report['messages'].items() if rate >= 50_000),
            ', '.join(f'{name} {share:.0%}' for name, share in shares.items() if share > 0))


def rows(options: Options, rates: dict[Point, float]) -> Iterator[Row]:
    """Fills `rates`, in millions a second."""
    for traffic in options.sample(options.traffic):
        single = traffic, ONE_NODE, 1
        points = [(traffic, layout, count) for layout in LAYOUTS for count in options.workers]
        for point in dict.fromkeys([single, *points]):
            report = simulate(options, *point)
            rates[point] = report['rate'] / 1e6
            gain, target = ratio(rates[point], rates[single]), TARGETS.get(point, 0)
            options.check(gain >= target, f'{point}: {gain:.1f} times one worker, not {target}')
            yield (*point, f'{rates[point]:.1f}', f'{gain:.1f}', f'{report["mean_busy"]:.0%}',
                   f'{report["clock_use"]:.0%}', *describe_worker(report))
            if report['drops']:
                print(f'tier_scaling: the NICs dropped {report["drops"]} frames', file=sys.stderr)


def variant_rows(options: Options) -> Iterator[Row]:
    for name in options.sample(list(VARIANTS)):
        traffic, argument = VARIANTS[name]
        if traffic not in options.traffic:
            continue
        single = simulate(options, traffic, ONE_NODE, 1, argument)['rate']
        rates = [simulate(options, traffic, layout, max(options.workers), argument)['rate']
                 for layout in (ONE_NODE, THREE_NODES)]
        yield (name, f'{single / 1e6:.2f}', *(f'{ratio(rate, single):.1f}' for rate in rates))


def describe_clock(options: Options) -> str:
    report = simulate(options, 'requests', ONE_NODE, options.largest_node)
    text = (f'One node of {options.largest_node} workers answers {report["rate"] / 1e6:.1f} million'
            f' requests a second, and uses its lane clock {report["clock_use"]:.0%} of the time.')
    options.check(report['clock_use'] <= CLOCK_USE_MAX, text)
    return text


def plot(rates: dict[Point, float]) -> Plot:
    commands = [
        'set multiplot layout 1,3 title "Simulated: the highest rate with a core for each worker"',
        'set logscale x 2', 'set key left top Left reverse samplen 2 font ",10"']
    for traffic in dict.fromkeys(traffic for traffic, _, _ in rates):
        curves = [Curve(layout, sorted((point[2], rate) for point, rate in rates.items()
                                       if point[:2] == (traffic, layout)), colour)
                  for colour, layout in enumerate(LAYOUTS, 1)]
        highest = max(rate for curve in curves for _, rate in curve.points)
        commands += [f'set yrange [0:{1.3 * highest:.1f}]',  # The key needs the space above.
                     *panel(traffic, 'workers of each node', 'million a second', curves)]
    return Plot('tier_scaling', [*commands, 'unset multiplot'], height=400)


def measure(options: Options) -> Output:
    rates: dict[Point, float] = {}
    yield f'Simulated; a cache line moves in {options.transfer_ns} ns. Rates are millions a second.'
    yield Table(('Traffic', 'Layout', 'Workers', 'Rate', 'Times one worker', 'Mean load',
                 'Lane clock in use', 'Busiest worker', 'Its messages', 'Its time'),
                rows(options, rates))
    yield Table((f'{max(options.workers)} workers on each node', 'Rate of one worker',
                 'One node, times that', 'Three nodes'), variant_rows(options))
    if 'requests' in options.traffic:
        yield describe_clock(options)
    if options.plot:
        options.plot.write_bytes(plot(rates).svg())
