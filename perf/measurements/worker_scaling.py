"""How the cost of subscriptions and of small batches grows with the workers.

Instructions are summed over all workers, including the iterations of idle ones.
"""

from common import callgrind, processes
from common.options import BEFORE, WIREBIRD, Options, Parser, existing_file
from common.tables import Output, Table, digits

MEMORY = 'bytes for a subject'
ROWS = {  # the workload, the operations in one read, and the operations in total
    MEMORY: ('sub', 100, 20_000),
    'a SUB in a batch': ('sub', 100, 2000),
    'SUB and PING': ('sub', 1, 500),
    'a tick, 8 for each read': ('tick', 8, 6400),
    'a tick, 1 for each read': ('tick', 1, 6400),
}


def add_options(parser: Parser) -> None:
    parser.program('--program', 'perf/scaling_path')
    parser.add_argument('--before', type=existing_file, help='scaling_path of an earlier version')
    parser.number('--workers', [1, 16, 64], [2])
    parser.rows(ROWS)


def cost(program: str, row: str, workers: int) -> float:
    workload, batch, count = ROWS[row]
    command = program, workload, workers, batch, count
    return (int(processes.run(*command)) if row == MEMORY else callgrind.count(*command)[0]) / count


def measure(options: Options) -> Output:
    names = options.select(ROWS, brief=[MEMORY, 'SUB and PING'])
    programs = {WIREBIRD: options.path_of('program', rebuild=True)}
    if options.before:
        programs[BEFORE] = options.before
    yield Table(('Row', 'Workers', *programs),
                ((row, workers, *(digits(cost(each, row, workers)) for each in programs.values()))
                 for row in names for workers in options.workers))
