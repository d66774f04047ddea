#!/usr/bin/env python3
"""Shows that the simulator finds faults that are planted in the product.

    tests/simulator/planted_faults.py BUILD [FAULT...]

BUILD must have random_test, pressure_test and loads_test of tests/simulator. The script links them
again with changed copies of a few sources, in which an environment variable switches one fault on.
"""

import os
import pathlib
import re
import shlex
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAM = 'tests/simulator/random_test'
SEEDS = 300
PRESSURE_TESTS = 'tests/simulator/pressure_test.p/scenarios_pressure_test.cc.o'
# These faults need longer backlogs than most random runs have.
PRESSURE_FAULTS = {'no_light_publishers', 'lost_release'}
LOAD_TESTS = 'tests/simulator/loads_test.p/scenarios_loads_test.cc.o'
GATES = 'broker/connection/back_pressure/admission_gates.cc'
GATE = 'broker/connection/back_pressure/admission_gate.cc'
INPUT = 'broker/connection/input/input_waits.cc'
BUDGET = 'broker/memory/memory_budget.cc'
ARRIVALS = 'broker/arrivals/arrived_messages.cc'
# The file below dataplane/, the function, its new first statement, and the rules that may find it.
Faults = dict[str, tuple[str, str, str, str]]
FAULTS: Faults = {
    'discarded_input': ('broker/connection/input/input_drain.cc',
                        'publisher::on_peer_gone', 'return false;', 'no loss|queue groups'),
    'lost_record': (ARRIVALS, 'arrived_messages::deliver',
                    'static int calls; if (++calls % 300 == 0) return true;',
                    'no loss|queue groups'),
    'repeated_record': (ARRIVALS, 'arrived_messages::deliver',
                        'static int calls; if (++calls % 300 == 0) deliver(from, record, now);',
                        'at most once'),
    'lost_503': (ARRIVALS, 'arrived_messages::on_no_responders', 'return;', 'no responders'),
    'ignored_tcp_gap': ('tcp/segments/receive_buffer.cc', 'receive_buffer::take', 'seq = nxt;',
                        'intact|protocol|publisher order|at most once'),
    'reflected_leaf_interest': ('broker/link/interest_tally.cc', 'interest_tally::members',
                                'left_out = 0;', 'no stale interest|queue groups|progress'),
    'stale_gateway_interest': ('broker/route/gateway_session.cc',
                               'gateway_session::append_interest_line',
                               'if (told.members == 0) return;', 'no stale interest|queue groups'),
    'no_light_publishers': ('broker/connection/back_pressure/light_publishers.cc',
                            'light_publishers::admits', 'return false;', 'light publishers'),
    'lost_release': ('broker/connection/back_pressure/waiting_publishers.cc',
                     'waiting_publishers::on_caught_up', 'return;', 'no standstill'),
    'ignored_fence': ('broker/route/data_flow.cc', 'data_flow::on_fence_line',
                      'return op.word == protocol::flow_word::after;', 'no loss|publisher order'),
}
# These faults need one of the heavy loads, whose test has the first word in its name.
LOAD_FAULTS: dict[str, Faults] = {
    'many_publishers': {
        'no_gates': (GATES, 'admission_gates::admits', 'return true;', 'isolation'),
        'no_gate_for_lanes': (GATES, 'admission_gates::on_stored', 'return false;',
                              'isolation|progress|bystanders'),
        'no_allowance': ('broker/link_pacing/send_window.cc', 'send_window::set_allowance',
                         'bytes = UINT32_MAX;', 'isolation'),
    },
    'small_site': {
        'cheap_trials': (GATE, 'std::uint64_t added_until_wait', 'return bytes;', 'isolation'),
        'no_allowance_on_routes': ('broker/link_pacing/outbound_pacing.cc',
                                   'outbound_pacing::set_route_allowance', 'return;', 'isolation'),
    },
    'fast_viewers': {
        'no_trials': (GATE, 'admission_gate::take_trial', 'return false;', 'bystanders'),
    },
    'from_afar': {
        'early_waits': ('broker/connection/back_pressure/back_pressure.cc',
                        'back_pressure::wait_mark', 'return owner_.marks().lag;', 'buffered burst'),
        'short_window': ('broker/link_pacing/send_window.cc', 'send_window::set_allowance',
                         'return;', 'buffered burst'),
    },
    'slow_uploads': {
        'no_claims': (BUDGET, 'memory_budget::needs_no_claim',
                      'return message_room(payer) > for_smaller;', 'progress|isolation'),
        'no_overtaking': (INPUT, 'bool is_fast', 'return false;', 'bystanders'),
        'pings_during_uploads': ('broker/connection/keepalive.cc', 'continues_upload',
                                 'return false;', 'isolation'),
    },
    'crowded_input': {
        'open_windows': ('tcp/segments/receiver.cc', 'receiver::crowded_window', 'return 0;',
                         'closed windows'),
    },
    'paused_worker': {
        'lasting_lead': (INPUT, 'bool is_fast',
                         'return unread >= message.missing() || message.speed.is_fast('
                         'message.total_size() - message.missing(), unread, now);', 'progress'),
    },
    'takes_steps': {
        'no_patience': ('broker/connection/subscriber.cc', 'subscriber::patience', 'return 5s;',
                        'isolation'),
    },
}
FAULTS |= {name: fault for each in LOAD_FAULTS.values() for name, fault in each.items()}


def with_faults(source: pathlib.Path, faults: Faults) -> str:
    """Returns the text of a source with its faults. A unity source gets those of its members."""
    text = source.read_text()
    for name, (path, function, statement, _) in faults.items():
        target = ROOT / 'dataplane' / path
        if source.resolve() == target:
            switch = f'if (static const bool on = std::getenv("{name}"); on) {{ {statement} }}'
            text, count = re.subn(rf'\b{function}\([^{{;]*\{{', rf'\g<0> {switch}', text)
            if count != 1:
                sys.exit(f'{path} does not define {function} once')
        elif include := re.search(f'#include *<.*dataplane/{path}>', text):
            text = text.replace(include[0], with_faults(target, faults))
    return text


def link_with_faults(build: pathlib.Path, program: str, faults: Faults,
                     *more_objects: str) -> pathlib.Path:
    """The changed objects precede the libraries, so the linker leaves out the originals."""
    folder = build / 'planted'
    folder.mkdir(exist_ok=True)
    lines = subprocess.check_output(['ninja', '-C', build, '-t', 'commands', program], text=True)
    *steps, link = [shlex.split(line) for line in lines.splitlines()]
    objects: list[str] = []
    for step in steps:
        source = build / step[-1]
        if step[-2] != '-c' or with_faults(source, faults) == source.read_text():
            continue
        copy = folder / f'{len(objects)}.cc'
        copy.write_text('#include <cstdlib>\n' + with_faults(source, faults))
        objects.append(f'{copy}.o')
        subprocess.run([*step[:step.index('-MD')], '-O0', '-g0', '-w', '-c', str(copy), '-o',
                        objects[-1]], cwd=build, check=True)
    output = link.index('-o') + 1
    link[output:output + 1] = [str(folder / 'planted'), *more_objects, *objects]
    subprocess.run(link, cwd=build, check=True)
    return folder / 'planted'


def first_finding(program: pathlib.Path, name: str) -> str | None:
    tests = '*pressure*' if name in PRESSURE_FAULTS else '*.keep_every_guarantee'
    tests = next((f'*{load}*' for load, each in LOAD_FAULTS.items() if name in each), tests)
    with subprocess.Popen([program, f'--gtest_filter={tests}'],
                          env={**os.environ, name: '1', 'WIREBIRD_SEEDS': f'1-{SEEDS}'},
                          stdout=subprocess.PIPE, text=True, errors='replace') as running:
        for line in running.stdout or []:
            if found := re.search(f'seed .* violates "({FAULTS[name][3]})".*', line):
                running.kill()
                return found[0]
    return None


def main() -> int:
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(FAULTS):
        sys.exit(__doc__)
    missed = 0
    build = pathlib.Path(sys.argv[1]).resolve()
    program = link_with_faults(build, PROGRAM, FAULTS, PRESSURE_TESTS, LOAD_TESTS)
    for name in sys.argv[2:] or FAULTS:
        finding = first_finding(program, name)
        print(f'{name}: {finding or "NOT FOUND"}', flush=True)
        missed += finding is None
    return 1 if missed else 0


if __name__ == '__main__':
    sys.exit(main())
