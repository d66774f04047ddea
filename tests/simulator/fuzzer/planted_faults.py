"""Shows that the fuzzer finds planted faults from an empty corpus, each in ten minutes of CPU time.

    python3 -m tests.simulator.fuzzer.planted_faults BUILD [FAULT...]

BUILD must have tests/fuzz/workers_fuzz.
"""

import os
import pathlib
import re
import resource
import shutil
import subprocess
import sys
import tempfile

from tests.simulator.planted_faults import Faults, link_with_faults

CPU_SECONDS_MAX = 600
LOSS = 'violates "(audit|no loss|queue groups|no responders)"'
FAULTS: Faults = {
    # A queue member of an importing account leaves its entries in the exporter's account behind.
    'dangling_import': ('broker/client/stream_shadows.cc', 'stream_shadows::remove',
                        'if (original.group != nullptr) return;',
                        'heap-use-after-free|violates "gauges"|outlives its table'),
    # A PONG behind the backlog of a slow-consumer policy is lost.
    'lost_pong': ('broker/connection/slow_consumers/client_backlog.cc',
                  'client_backlog::hold_reply', 'if (!held_.empty()) return true;',
                  'violates "progress"'),
    # An imported message does not count towards a maximum of two.
    'exceeded_maximum': ('broker/delivery/client_delivery.cc', 'client_delivery::deliver_imported',
                         'if (auto& max = source_of(shadow).original->max; max == 2) ++max;',
                         'violates "maximum"'),
    # A link that has refused interest never asks for it again.
    'lasting_refusal': ('broker/link/interest_recovery.cc', 'interest_recovery::on_timer',
                        'return;', LOSS),
    # Other servers do not learn of new subscribers of one subject.
    'unannounced_interest': ('broker/link/announcer.cc', 'announcer::on_share',
                             'if (changed.subject.ends_with("b.x")) return;', LOSS),
    # Other workers do not learn of a queue group on a pattern.
    'unshared_group': ('broker/lanes/worker_links_interest.cc', 'worker_links::on_interest',
                       "if (!changed.queue.empty() && changed.subject.ends_with('>')) return;",
                       LOSS),
    # A queue member gets no imported messages.
    'member_without_imports': ('broker/client/stream_shadows.cc', 'stream_shadows::update',
                               'if (original.group != nullptr) return;', LOSS),
}


def limit_cpu_time() -> None:
    resource.setrlimit(resource.RLIMIT_CPU, (CPU_SECONDS_MAX, CPU_SECONDS_MAX))


def search(program: pathlib.Path, name: str) -> bool:
    began = os.times()
    with tempfile.TemporaryDirectory() as folder:
        output = subprocess.run([program, '-seed=1', '-print_final_stats=1'], cwd=folder,
                                env={**os.environ, name: '1'}, preexec_fn=limit_cpu_time,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                errors='replace', check=False).stdout
        for each in pathlib.Path(folder).glob('crash-*'):
            if subprocess.run([program, each], capture_output=True, check=False).returncode != 0:
                kept = shutil.copy(each, program.parent)
                print(f'{name}: {kept} also fails without the planted fault', flush=True)
                return False
    ended = os.times()
    seconds = (ended.children_user + ended.children_system
               - began.children_user - began.children_system)
    found = re.search(f'({FAULTS[name][3]}).*', output)
    inputs = re.search(r'number_of_executed_units: *(\d+)', output)
    if found and inputs:
        print(f'{name}: after {inputs[1]} inputs and {seconds:.0f} s: {found[0]}', flush=True)
        return True
    print(f'{name}: NOT FOUND in {seconds:.0f} s\n{output[-4000:]}', flush=True)
    return False


def main() -> int:
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(FAULTS):
        sys.exit(__doc__)
    program = link_with_faults(pathlib.Path(sys.argv[1]).resolve(), 'tests/fuzz/workers_fuzz',
                               FAULTS)
    found = [search(program, name) for name in sys.argv[2:] or FAULTS]
    return 0 if all(found) else 1


if __name__ == '__main__':
    sys.exit(main())
