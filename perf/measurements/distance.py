"""Simulates distant publishers beside local ones, with shared and whole windows.

Whole windows ignore the size of the receive ring. A distant publisher must keep 0.8 of the rate
that it has with them, or of its fair share if that is less, and a local one 0.7. One real worker
runs in virtual time (tests/simulator), so the figures repeat exactly and are those of no hardware.
Rates are in MB/s for each publisher. The exit code is 1 if a row misses its target.
"""

import math

from common import processes
from common.options import Options, Parser
from common.tables import Output, Row, Table

RATIOS_MIN = {'distant': 0.8, 'local': 0.7}
SATURATING = {'local': 8, 'local_mb_per_s': 0}
LOADS: dict[str, dict[str, int]] = {  # the arguments of simulated_distance
    '200 MB/s': {},
    '200 MB/s, the path grows threefold': {'added_us': 2},  # in round trips
    '200 MB/s and a quiet client': {'quiet': 1},
    '8 that fill the worker': SATURATING,
    '8 that fill the worker, a quiet client': SATURATING | {'quiet': 1},
    '8 that fill a link of 5 Gbit/s': SATURATING | {'gigabits': 5},
    '8 that fill the worker, 32 distant': SATURATING | {'distant': 32},
}


def add_options(parser: Parser) -> None:
    parser.program('--program', 'tests/simulator/simulated_distance')
    parser.number('--round-trips', [20, 200, 600, 2000, 4000, 6000, 20_000], [200], 'in µs')
    parser.rows(LOADS)


def row(options: Options, name: str, round_trip_us: int) -> Row:
    load = {'distant': 1, 'local': 1, 'added_us': 0, 'round_trip_us': round_trip_us} | LOADS[name]
    load['added_us'] *= round_trip_us
    command = [options.path_of('program'), *(f'{key}={value}' for key, value in load.items())]
    whole, shared = (processes.run_json(*command, f'limits={on}') for on in (0, 1))
    fair, cells, is_met = math.inf, [], True
    if load.get('local_mb_per_s') == 0:
        fair = (sum(whole[group] * load[group] for group in RATIOS_MIN)
                / sum(load[group] for group in RATIOS_MIN))
    for group, ratio_min in RATIOS_MIN.items():
        # With whole windows, a publisher may spend the whole run in a retransmission timeout.
        ratio = shared[group] / min(whole[group] or fair, fair)
        is_met &= ratio >= ratio_min
        cells += [f'{whole[group] / 1e6:,.0f} → {shared[group] / 1e6:,.0f}', f'{ratio:.2f}']
    # Beside a quiet client, short queues go before the rate.
    result = '–' if 'quiet' in load else options.check(is_met, f'{name}, {round_trip_us} µs')
    return name, f'{round_trip_us:,}', *cells, f'{whole["drops"]:,} → {shared["drops"]:,}', result


def measure(options: Options) -> Output:
    names = options.select(LOADS, brief=['5 Gbit/s'])
    yield Table(('Local publishers', 'Round trip, µs', 'Distant: whole → shared windows', 'Ratio',
                 'Local', 'Ratio', 'Drops', 'Target'),
                (row(options, name, time) for name in names for time in options.round_trips))
