"""Compares the simulator's virtual time with the real cost of its iterations.

Each latency scenario runs three times, and an iteration's shortest real time counts. Callgrind then
counts the iterations that are longest by either measure. The exit code is 1 if one has more than
6 million instructions, which take 1 ms at 3 GHz and two instructions a cycle. With --fit, the
command instead prints the costs that explain the real times best. WIREBIRD_SOAK=yes selects the
full size.
"""

import array
import dataclasses
import heapq
import operator
import os
import pathlib
import re
import subprocess
import tempfile
from collections.abc import Iterator

from common import callgrind
from common.options import Options, Parser
from common.processes import Failure
from common.tables import Output, Row, Table

SCENARIOS = ['s08', 's09', 's12', 's13', 's25', 's26']
INSTRUCTIONS_MAX = 6_000_000
COUNTED = 3  # iterations for each of the two measures


@dataclasses.dataclass
class Recording:
    terms: list[tuple[str, float]]  # the name of each counter and its cost in ns
    real: list[int]  # by iteration, as the next two
    counts: list[tuple[int, ...]]
    virtual: list[float]


def add_options(parser: Parser) -> None:
    parser.program('--program', 'tests/simulator/metered_latency')
    parser.number('--rounds', 3, 1, 'of which the shortest time counts')
    parser.add_argument('--fit', action='store_true', help='fit the costs instead of counting')
    parser.rows(SCENARIOS)


def run(command: list[str], scenario: str, **variables: str) -> None:
    subprocess.run([*command, f'--gtest_filter=latency.{scenario}*'], check=False,
                   env={**os.environ, **variables}, stdout=subprocess.DEVNULL)


def record(program: str, scenario: str, rounds: int, folder: pathlib.Path) -> Recording:
    times = []
    for _ in range(rounds):
        run([program], scenario, WIREBIRD_ITERATIONS=str(folder / 'iterations'))
        header, _, data = (folder / 'iterations').read_bytes().partition(b'\n')
        terms = [(name, int(ps) / 1000) for name, ps in re.findall(r'(\w+)=(\d+)', header.decode())]
        numbers, width = array.array('I', data), len(terms) + 1
        times.append(numbers[::width])
    if not terms:
        raise Failure(f'{scenario} has run no iteration')
    counts = [tuple(numbers[at + 1:at + width]) for at in range(0, len(numbers), width)]
    costs = [cost for _, cost in terms]
    virtual = {row: sum(map(operator.mul, row, costs)) for row in set(counts)}
    return Recording(terms, [min(each) for each in zip(*times, strict=True)], counts,
                     [virtual[row] for row in counts])


def most_instructions(program: str, scenario: str, of: Recording, folder: pathlib.Path) -> int:
    indices = range(len(of.real))
    longest = sorted({*heapq.nlargest(COUNTED, indices, of.real.__getitem__),
                      *heapq.nlargest(COUNTED, indices, of.virtual.__getitem__)})
    run([*callgrind.COMMAND, '--instr-atstart=no',
         f'--callgrind-out-file={folder}/dump', program], scenario,
        WIREBIRD_ITERATIONS=os.devnull, WIREBIRD_COUNTED=' '.join(map(str, longest)))
    return max(callgrind.total_of(folder / f'dump.{part + 1}') for part in range(len(longest)))


def fit(recordings: list[Recording]) -> Table:
    """Non-negative least squares by coordinate descent, with weights for a relative error."""
    times: dict[tuple[int, ...], list[int]] = {}
    for each in recordings:
        for row, time in zip(each.counts, each.real, strict=True):
            times.setdefault(row, []).append(time)
    terms = recordings[0].terms
    columns = {name: [0.0] * len(times) for name, _ in terms}
    observed = []
    for index, (row, all_times) in enumerate(times.items()):
        mean = sum(all_times) / len(all_times)
        weight = (len(all_times) / mean) ** 0.5
        observed.append(mean * weight)
        for (name, _), count in zip(terms, row, strict=True):
            columns[name][index] += count * weight
    products = {(a, b): sum(map(operator.mul, columns[a], columns[b]))
                for a in columns for b in columns}
    targets = {name: sum(map(operator.mul, column, observed)) for name, column in columns.items()}
    costs = {name: 0.0 for name in columns if products[name, name] > 0}
    for _ in range(2000):
        for name in costs:
            error = targets[name] - sum(products[name, b] * cost for b, cost in costs.items())
            costs[name] = max(0.0, costs[name] + error / products[name, name])
    return Table(('Counter', 'Model, ns', 'Fitted, ns'),
                 [(name, f'{dict(terms)[name]:.2f}', f'{costs[name]:.2f}') for name in costs])


def rows(options: Options, recordings: list[Recording]) -> Iterator[Row]:
    """Fills `recordings` if the costs are to be fitted."""
    program = options.path_of('program')
    for scenario in options.select(SCENARIOS, brief=['s09']):
        with tempfile.TemporaryDirectory() as name:
            one, count = record(program, scenario, options.rounds, pathlib.Path(name)), 0
            if options.fit:
                recordings.append(one)
            else:
                count = most_instructions(program, scenario, one, pathlib.Path(name))
                options.check(count <= INSTRUCTIONS_MAX, f'the longest iteration of {scenario}')
        yield (scenario, f'{sum(one.virtual) / sum(one.real):.2f}', round(max(one.virtual) / 1000),
               round(max(one.real) / 1000), f'{count:,}' if count else '')


def measure(options: Options) -> Output:
    recordings: list[Recording] = []
    yield Table(('Scenario', 'Virtual / real time', 'Longest iteration: virtual µs', 'Real µs',
                 'Instructions'), rows(options, recordings))
    if recordings:
        yield fit(recordings)
