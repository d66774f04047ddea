# mypy: allow-untyped-calls
"""Runs a load of perf/ice on the ice rings or on sockets. Figures are for each delivery."""

import json
import pathlib

from common import callgrind, namespaces, percentiles, processes, servers, usage
from common.options import Options
from common.processes import Failure
from tests import harness
from tests.harness import certificates
from tests.nics.bench import Bench

Figures = dict[str, float]
QUICK_ACKS = 18  # The warm-up passes the first segments, each of which gets an ACK.
COUNTED_MS = 60  # on the stepped clock
SAMPLES = {'round_trip_ns': 'round_trips_ns', 'first_ns': 'first_deliveries_ns',
           'last_ns': 'last_deliveries_ns'}


def figures_of(output: str, **totals: float) -> Figures:
    report = json.loads(output.partition('result ')[2].splitlines()[0]) | totals
    medians = {key: percentiles.of(report.pop(name), 0.5) for key, name in SAMPLES.items()}
    return {key: total / report['deliveries'] for key, total in report.items()} | medians


def timed(options: Options, load: str) -> str:
    """Inserts the durations behind the kind, so that the load's own settings replace them."""
    return load.replace(
        ' ', f' ms={1000 * options.seconds:.0f} warm_ms={1000 * options.warm_up:.0f} ', 1)


def config_of(load: str) -> str:
    return str(certificates.block()) if 'tls=1' in load else 'debug: false'


def run_model(options: Options, load: str, *command: str) -> str:
    config = harness.folder() / 'server.conf'
    config.write_text(config_of(load))
    namespaces.create_wire()
    with processes.on_server_cpu():
        server = Bench(harness.cleanup, 'ice', idle='spin', more=['-c', str(config)],
                       library=options.path_of('model'), program=command,
                       fake={'LOAD': f'{load} warm_cycles={1 if options.brief else QUICK_ACKS}'})
    if server.child.wait(servers.LOAD_TIMEOUT_SECONDS) != 0 or 'violation' in server.read_log():
        raise Failure(f'"{load}" has failed on the ice rings:\n{server.read_log()}')
    return str(server.log)


@processes.scope()
def on_rings(options: Options, load: str, program: str) -> Figures:
    return figures_of(run_model(options, timed(options, load), program))


@processes.scope()
def counted(options: Options, load: str, program: str, profile: pathlib.Path | None) -> Figures:
    profile = profile or harness.folder() / 'profile'
    log = run_model(options, f'{load} ms={5 if options.brief else COUNTED_MS}',
                    *callgrind.COMMAND, *callgrind.CACHES, '--instr-atstart=no',
                    '--collect-atstart=no', '--fair-sched=yes', f'--callgrind-out-file={profile}',
                    program)
    return figures_of(log, instructions=callgrind.total_of(profile),
                      misses=callgrind.misses_of(profile))


@processes.scope()
def on_sockets(options: Options, load: str, program: str, *flags: str) -> Figures:
    server = servers.start(program, *flags, workers=1, config=config_of(load))
    generator = processes.Background(options.path_of('socket_load'), server.port,
                                     f'{timed(options, load)} warm_cycles=2')
    times = []
    for _ in 'start', 'end':
        generator.read_line('paused')
        times.append(usage.cpu_seconds(server))
        print(file=generator.child.stdin, flush=True)
    return figures_of(generator.read_line('result'), ns=1e9 * (times[1] - times[0]))
