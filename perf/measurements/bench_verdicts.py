# mypy: allow-untyped-calls
"""Checks the verdicts of `wirebird bench compare` by the clock, which needs two free cores.

equal  Two equal servers must be within the noise in nine of ten rows.
delay  The same server through two relays, of which one adds 1 ms. That must be ranked as worse.

The exit code is 1 if a check fails, also because the generator has lacked CPU time.
"""

from common import bench_compare, processes, servers
from common.options import Options, Parser
from common.tables import Output, Row, Table, number
from tests.links.relay import Relay

DELAY_US = 1000


def add_options(parser: Parser) -> None:
    parser.servers(peer=False, before=False)
    bench_compare.add_options(parser)
    parser.rows(PARTS)


@processes.scope()
def equal(options: Options) -> Row:
    ports = [servers.start(options.path_of('binary')).port for _ in range(2)]
    rows = [row['results'] for row in bench_compare.run(options, ports).rows
            if 'verdict' in row['results'][1]]
    is_starved = any('CPU time' in each.get('invalid', '') for row in rows for each in row)
    within_noise = sum(row[1]['within_noise'] for row in rows)
    return ('two equal servers', f'{within_noise} of {len(rows)} rows within the noise',
            options.check(not is_starved and within_noise >= 0.9 * len(rows) > 0, 'equal servers'))


@processes.scope()
def delay(options: Options) -> Row:
    server = servers.start(options.path_of('binary'), '--idle', 'sleep')
    with processes.on_server_cpu():  # A message passes its relay twice.
        ports = [Relay(server.port, delay=each / 2e6).port for each in (0, DELAY_US)]
    direct, delayed = bench_compare.run(options, ports, '--loads', 'latency').rows[0]['results']
    added = delayed.get('median', 0) - direct.get('median', 0)
    return ('a delay of 1 ms', f'{number(added, "µs")} more: {delayed.get("verdict")}',
            options.check(delayed.get('verdict') == 'worse' and added >= 0.9 * DELAY_US,
                          'the delay'))


PARTS = {'equal': equal, 'delay': delay}


def measure(options: Options) -> Output:
    yield Table(('Check', 'Result', 'Target'),
                (PARTS[name](options) for name in options.select(PARTS)))
