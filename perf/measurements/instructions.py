"""Instructions of the broker for a published message, or of TCP for a segment.

Callgrind counts what the broker and the scheduler do between received and flushed bytes. The
clients are in memory, and the worker's clock advances with each reading (counts/message_path.cc).
With --tcp it counts what the stack does between datagrams and streams (counts/segment_path.cc).

The exit code is 1 if a row has grown by 3 % over its baseline or over the last release.
"""

import pathlib

from common import baseline, callgrind, processes
from common.options import Options, Parser
from common.tables import Output

MESSAGES = ('Instructions per published message. Ticks, jobs and replies have 32 to 224 B of '
            'payload, and all workers and nodes are summed. Other rows have 16 B by default.')
SEGMENTS = ('Instructions per TCP segment, by default of 1448 B with checksum offload. Each figure '
            'includes its share of the ACKs or retransmissions in the other direction.')


def add_options(parser: Parser) -> None:
    parser.add_argument('--tcp', action='store_true', help='count TCP segments')
    parser.program('--program', 'perf/message_path')
    parser.program('--tcp-program', 'perf/segment_path')
    parser.add_argument('--profile', type=pathlib.Path, help="keep Callgrind's last file here")
    baseline.add_options(parser)
    parser.rows()


def measure(options: Options) -> Output:
    def count(name: str) -> tuple[str, float]:
        set_up, _ = callgrind.count(program, name, 'set-up')
        whole, _ = callgrind.count(program, name, profile=options.profile)
        return name, (whole - set_up) / items[name]

    program = options.program or options.path_of('tcp_program' if options.tcp else 'program',
                                                 rebuild=True)
    listed = (line.split(' ', 1) for line in processes.run(program).splitlines())
    items = {name: int(number) for number, name in listed}
    names = options.select(items, brief=list(items)[:1])
    file = baseline.RESULTS / ('tcp_instructions.csv' if options.tcp else 'instructions.csv')
    yield SEGMENTS if options.tcp else MESSAGES
    yield baseline.judge(options, map(count, names), file, callgrind.toolchain_of(program))
