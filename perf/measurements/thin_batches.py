# mypy: allow-untyped-calls
"""System calls and wake-ups when publishers write few ticks at a time.

Four workers, or three nodes of four, share one CPU. The counts are for one published message. It
needs root and Linux's `perf`.
"""

from common import processes, servers, usage
from common.options import Options, Parser
from common.tables import Output, Row, Table
from tests import harness

PUBLISHERS = 8
EVENTS = {'raw_syscalls:sys_enter': 'System calls', 'syscalls:sys_enter_write': 'Doorbell writes',
          'context-switches': 'Context switches'}


def add_options(parser: Parser) -> None:
    parser.servers(peer=False, before=False)
    parser.load_tool()
    parser.number('--writes', 2000, 20, 'of each publisher')


@processes.scope()
def row(options: Options, count: int, batch: int) -> Row:
    nodes = servers.cluster(options.path_of('binary'), count, workers=4)
    output = harness.folder() / 'counts'
    report = processes.run_json(
        'perf', 'stat', '-x', ',', '-o', output, '-e', ','.join(EVENTS),
        '-p', ','.join(map(str, usage.family_of(*nodes))), '--', options.path_of('load'), 'ticks',
        '--spread', '--json', '--server', servers.address_of(*nodes), '--ahead', batch,
        '--count', PUBLISHERS * batch * options.writes, timeout=servers.LOAD_TIMEOUT_SECONDS)
    if report['faults']:
        raise processes.Failure(report['faults'][0])
    counts = {fields[2]: fields[0] for line in output.read_text().splitlines()
              if len(fields := line.split(',')) > 2}
    return count, batch, *(f'{int(counts[event]) / report["published"]:.2f}' for event in EVENTS)


def measure(options: Options) -> Output:
    cases = options.sample((nodes, batch) for nodes in (1, 3) for batch in (1, 8))
    yield Table(('Nodes', 'Ticks for each write', *EVENTS.values()),
                (row(options, *case) for case in cases))
