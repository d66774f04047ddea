"""Instructions of a whole worker on a NIC in memory.

Callgrind counts everything from the driver's burst functions to the broker and back (perf/nic).
The exit code is 1 if a row has grown by 3 % over its baseline or over the last release.
"""

import pathlib

from common import baseline
from common.options import Options, Parser
from common.tables import Output

REQUESTS = 'requests=1000 count=10000'
IDLE = 'idle=1 count=6400'
ROWS = {  # the arguments of nic_path
    '1→1 16 B': 'size=16 count=400000',
    '1→1 128 B': 'size=128 count=100000',
    '1→1 1 KiB': 'size=1024 count=20000',
    '1→1 64 KiB': 'size=65536 count=400',
    # In a shorter run, the few messages that straddle two blocks move the result by a tenth.
    '1→1000': 'subs=1000 count=9000000',
    '10×(1→10)': 'pubs=10 subs=100 count=1000000',
    '1→1000, an ACK for every two segments': 'subs=1000 count=3000000 ack=2896',
    # One iteration takes the message, and the subscriber's ACK of its predecessor.
    'a lone message': 'size=64 window=1 count=4000',
    'a published tick': 'ticks=1 pubs=8 count=200000',
    # The first 16 segments of a connection are acknowledged at once; the longer run is past them.
    'a request': REQUESTS,
    'a request, older connections': 'requests=1000 count=60000',
    'a request, alone': 'requests=1 count=2000',
    'without offloads, 128 B': 'size=128 count=100000 offloads=0',
    'without offloads, 1 KiB': 'size=1024 count=20000 offloads=0',
    'a request, 2 workers': f'{REQUESTS} workers=2',
    'a request, 64 workers': f'{REQUESTS} workers=64',
    'an idle iteration, 2 workers': f'{IDLE} workers=2',
    'an idle iteration, 64 workers': f'{IDLE} workers=64',
}


def add_options(parser: Parser) -> None:
    parser.program('--program', 'perf/nic/nic_path')
    parser.add_argument('--profile', type=pathlib.Path, help="keep Callgrind's last file here")
    baseline.add_options(parser)
    parser.rows(ROWS)


def measure(options: Options) -> Output:
    yield 'Instructions per delivery, unless the row names another unit.'
    yield baseline.judge_program(options, ROWS, 'a request, alone', 'nic_instructions.csv')
