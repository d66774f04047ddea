"""Simulates quiet clients beside a full link, with and without ring limits.

Real workers run in virtual time (tests/simulator), so the figures repeat exactly and are not those
of any hardware. Times are in µs. The exit code is 1 if a row misses its target.
"""

import pathlib

from common import processes
from common.options import Options, Parser
from common.plots import Curve, Plot, panel
from common.processes import Report
from common.tables import Output, Row, Table

# The highest 99th percentile, and the least part of the rate without limits.
SENDING = (200, 0.97)
RECEIVING = (150, 0.90)
DISTANT = (200, 0.97)
ITERATION_US_MAX = 1000
NO_QUIET = 'quiet=0 warm_up_ms=300'  # slices stay short for 250 ms after a login
ROWS = {  # the arguments of simulated_link, and the target
    '8 tick publishers, 10 Gbit/s': ('', SENDING),
    '1 KiB to 32 subscribers, 10 Gbit/s': ('fan_out=1 publishers=1', SENDING),
    '32 pairs, 16 B, 25 Gbit/s': ('pairs=1 publishers=32 gigabits=25', SENDING),
    '128 tick publishers, 10 Gbit/s': ('publishers=128', (SENDING[0], RECEIVING[1])),
    '128 tick publishers, 25 Gbit/s': ('publishers=128 gigabits=25', RECEIVING),
    '32 tick publishers, 100 Gbit/s': ('publishers=32 gigabits=100', RECEIVING),
    '32 bursts of 256 kB every 20 ms, 100 Gbit/s':
        ('publishers=32 gigabits=100 interval_us=20000 burst_writes=8', RECEIVING),
    'a tick publisher 1 ms away, 25 Gbit/s': ('publishers=1 gigabits=25 delay_us=500', DISTANT),
    '8 tick publishers, no quiet client, 10 Gbit/s': (NO_QUIET, SENDING),
    '1 KiB to 32, no quiet client, 10 Gbit/s': (f'fan_out=1 publishers=1 {NO_QUIET}', SENDING),
    '8 tick publishers, no quiet client, 25 Gbit/s': (f'gigabits=25 {NO_QUIET}', RECEIVING),
    '128 tick publishers, no quiet client, 25 Gbit/s':
        (f'publishers=128 gigabits=25 {NO_QUIET}', RECEIVING),
}
OFFERED_PERCENT = (10, 30, 50, 70, 80, 90, 95, 100, 105, 110, 120)


def add_options(parser: Parser) -> None:
    parser.program('--program', 'tests/simulator/simulated_link')
    parser.number('--workers', [1, 4], [1])
    parser.add_argument('--plot', type=pathlib.Path, metavar='SVG',
                        help='draw latency against offered load instead')
    parser.rows(ROWS)


def simulate(options: Options, arguments: str) -> Report:
    brief = ['warm_up_ms=2', 'length_ms=10'] if options.brief else []
    return processes.run_json(options.path_of('program'), *arguments.split(), *brief)


def row(options: Options, name: str, workers: int) -> Row:
    arguments, (p99_max, rate_min) = ROWS[name]
    free, limited = (simulate(options, f'{arguments} workers={workers} limits={on} length_ms=300')
                     for on in (0, 1))
    rate = limited['rate'] / free['rate']
    is_met = (limited['p99'] <= p99_max and rate >= rate_min and not limited['drops']
              and limited['iteration'] <= ITERATION_US_MAX)
    # A brief run has too few round trips for percentiles.
    times = [f'{run["median"]:,} / {run["p99"]:,}' if run['p99'] and not options.brief else '–'
             for run in (free, limited)]
    return (name, workers, *times, f'{free["drops"]:,} → {limited["drops"]:,}', f'{rate:.1%}',
            limited['iteration'], options.check(is_met, f'{name}, workers: {workers}'))


def plot(options: Options) -> Plot:
    light_us = 2000
    light = simulate(options, f'interval_us={light_us}')['rate']
    full_us = light_us * light / simulate(options, 'limits=0')['rate']
    curves = []
    for on, name in enumerate(('without limits', 'with limits')):
        runs = {load: simulate(options, f'limits={on} interval_us={round(full_us * 100 / load)}')
                for load in options.sample(OFFERED_PERCENT)}
        curves += [Curve(f'{name}, {key}', [(load, runs[load][key]) for load in runs], on + 1, dash)
                   for dash, key in enumerate(('median', 'p99'), 1)]
    return Plot('line_rate', ['set key left top', 'set logscale y', *panel(
        'Simulated: a quiet client beside 8 tick publishers on 10 Gbit/s',
        'offered load (% of the link)', 'round trip (µs)', curves)])


def measure(options: Options) -> Output:
    if options.plot:
        options.plot.write_bytes(plot(options).svg())
        return
    names = options.select(ROWS, brief=list(ROWS)[:1])
    yield Table(('Beside', 'Workers', 'Median / p99 without limits', 'With limits', 'Drops', 'Rate',
                 'Longest iteration', 'Target'),
                (row(options, name, workers) for name in names for workers in options.workers))
