"""Instructions for a message of 64 B through shared memory or a Unix socket, with libwirebird.

Callgrind counts wirebird_publish(), the worker's whole iteration, and the wirebird_next() that
returns the message (counts/ring_path.cc). The exit code is 1 if a row has grown by 3 % over its
baseline or over the last release.
"""

import pathlib

from common import baseline
from common.options import Options, Parser
from common.tables import Output

ROWS = {  # the arguments of ring_path
    'a lone message': 'message 1 10000',
    'a lone message, only libwirebird': 'library 1 10000',
    'in batches of 1,000': 'message 1000 100000',
    'in batches of 1,000, only libwirebird': 'library 1000 100000',
    'an idle iteration of the worker': 'idle_iteration 1 10000',
    'a wirebird_next() that finds nothing': 'empty_poll 1 10000',
    'a lone message on a Unix socket, without the kernel': 'message 1 2000 unix',
}


def add_options(parser: Parser) -> None:
    parser.program('--program', 'perf/ring_path')
    parser.add_argument('--profile', type=pathlib.Path, help="keep Callgrind's last file here")
    baseline.add_options(parser)
    parser.rows(ROWS)


def measure(options: Options) -> Output:
    yield 'Instructions per message, unless the row names another unit.'
    yield baseline.judge_program(options, ROWS, 'a lone message', 'ring_instructions.csv')
