# mypy: allow-untyped-calls
"""Instructions for each MQTT 3.1.1 message.

Callgrind counts the parser with its fan-out, and the exchange with JetStream, which runs on a hub.
The counts of stored messages depend on how JetStream's responses are batched, so only --before
shows them. It needs the same compiler options. The exit code is 1 if a count has grown by 3 % over
that build, or else over its baseline or the last release.
"""

import pathlib
import shlex
import signal
import typing

from common import baseline, callgrind, processes
from common.options import Options, Parser
from common.rounds import Figures, Metric, side_by_side
from common.tables import Output
from tests import harness
from tests.harness import mqtt
from tests.mqtt.brokers import Broker

COUNTED = ('mqtt_client::parse(*', 'internal_client::run()')
BURST = 200
PATIENCE = 10 * harness.PATIENCE  # for the start and the end under Valgrind


class Workload(typing.NamedTuple):
    bursts: int
    topics: int = 1
    qos: int = 0
    retain: bool = False


EXACT = {'QoS 0, one topic': Workload(300), 'QoS 0, 50 topics': Workload(100, 50)}
WORKLOADS = EXACT | {'QoS 0, retained': Workload(10, 50, retain=True), 'QoS 1': Workload(10, qos=1)}


def add_options(parser: Parser) -> None:
    parser.servers(peer=False)
    parser.rounds(1)
    baseline.add_options(parser)
    parser.rows(WORKLOADS)


def start(program: str, folder: pathlib.Path) -> Broker:
    command = [*callgrind.COMMAND, '--fair-sched=yes', f'--callgrind-out-file={folder}/%p',
               *(f'--toggle-collect=*::{each}' for each in COUNTED), program]
    wrapper, port = folder / 'wirebird', harness.free_port()
    wrapper.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
    wrapper.chmod(0o755)
    Broker(harness.newest(), f'leafnodes {{ listen: "127.0.0.1:{port}" }}',
           jetstream='domain: hub', name='hub')
    server = Broker(str(wrapper), f'leafnodes {{ remotes: [{{url: "nats://127.0.0.1:{port}"}}] }}',
                    'js_api_timeout: "60s", js_domain: hub', None, workers=1, wait=None)
    harness.wait_for('the start', server.is_ready, PATIENCE)
    return server


@processes.scope()
def count(workload: Workload, program: str) -> float:
    burst = b''.join(mqtt.publish_packet(f't/{each % workload.topics}', 16 * 'x', workload.qos,
                                         workload.retain, id=each + 1) for each in range(BURST))
    server = start(program, folder := harness.folder())
    reader, writer = server.device().subscribe('t/+', qos=workload.qos), server.device()
    for _ in range(workload.bursts):
        writer.send(burst)
        for _ in range(BURST):
            reader.take()
    writer.unsubscribe('follows/all/answers')
    server.signal(signal.SIGTERM)
    server.child.wait(PATIENCE)
    return callgrind.total_of(folder / str(server.child.pid)) / (BURST * workload.bursts)


def count_all(options: Options, program: str) -> Figures:
    names = options.select(WORKLOADS if options.before else EXACT, brief=['50 topics'])
    return {Metric(name, before_target=1 + baseline.GROWTH_PERCENT_MAX / 100):
            count(WORKLOADS[name], program) for name in names}


def measure(options: Options) -> Output:
    if options.before:
        yield side_by_side(options, [count_all])
        return
    program = options.path_of('binary')
    counts = [(metric.label, value) for metric, value in count_all(options, program).items()]
    yield baseline.judge(options, counts, baseline.RESULTS / 'mqtt_instructions.csv',
                         callgrind.toolchain_of(program))
