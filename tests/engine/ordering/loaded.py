"""Runs the sequences side by side while other connections write and read in bulk, and compares the
number of wrong results with that of nats-server. Half of the connections are on slow lines.
Only `tools/soak ordering` runs this.

WIREBIRD_SEEDS=1-20 selects the seeds. They fix the calls and the loads, but not their timing."""

import collections
import concurrent.futures
import functools
import math
import random
import threading
import time

from tests.engine import engines
from tests.engine.ordering.application import SLOW_LINE, Application
from tests.engine.ordering.backlog_sequences import BACKLOG_SEQUENCES
from tests.engine.ordering.loads import LOADS, add_load_streams
from tests.engine.ordering.sequences import SEQUENCES
from tests.engine.ordering.trial import Trial, add_streams, seeds
from tests.harness import WIREBIRD, Failure, Server, cluster, expect, folder, main, newest

PROGRAMS = 6  # each has streams of its own, and runs each sequence once for each seed and load
ALL_SEQUENCES = SEQUENCES + BACKLOG_SEQUENCES


class DistantApplication(Application):
    """Reads no faster than a slow line delivers."""

    line_rate = SLOW_LINE

    def read_message(self, words, has_headers):
        time.sleep(int(words[-1]) / SLOW_LINE)
        super().read_message(words, has_headers)


class Deployment:
    """One server, or a cluster whose streams are all on the first node. It is the setting of
    trials, and counts their results by the name of the sequence."""

    def __init__(self, binary, size, workers=None):
        def config(index):
            text = f'server_tags: [node{index}]\njetstream {{ store_dir: "{folder()}" }}\n'
            if workers:
                text += f'jetstream_engine: "{newest()}"\ndataplane {{ idle: sleep }}\n'
            return text

        self.calls, self.wrong = collections.Counter(), collections.Counter()
        self.faults = collections.Counter()
        if size == 1:
            self.servers, common = [Server(binary, config=config(0), workers=workers)], {}
        else:
            self.servers = cluster([binary] * size, config, workers=workers)
            engines.insist(self.servers[0].client(), 'STREAM.CREATE.PROBE', name='PROBE',
                           storage='memory', num_replicas=size)
            common = {'placement': {'tags': ['node0']}}
        app = Application(self.servers[0])
        add_load_streams(app, **common)
        for program in range(PROGRAMS):
            add_streams(app, f'p{program}', **common)
        app.close()

    def connect(self, choices):
        return choices.choice([Application, DistantApplication])(choices.choice(self.servers))

    def interlude(self, choices):
        time.sleep(choices.choice([0.0003, 0.002, 0.01]))

    def run_program(self, name, seed):
        order = random.Random(seed).sample(ALL_SEQUENCES, len(ALL_SEQUENCES))
        return [(each.__name__, Trial(self, name, f'{seed} {each.__name__}').run(each))
                for each in order]

    def run(self, load, seed):
        is_over = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(PROGRAMS + len(LOADS[load])) as threads:
            loads = [threads.submit(each, self.servers[0], random.Random(seed), is_over)
                     for each in LOADS[load]]
            programs = [threads.submit(self.run_program, f'p{number}', f'{seed} {load} {number}')
                        for number in range(PROGRAMS)]
            concurrent.futures.wait(programs)
            is_over.set()
        for each in loads:
            each.result()
        for sequence, fault in (result for each in programs for result in each.result()):
            self.calls[sequence] += 1
            if fault:
                self.wrong[sequence] += 1
                self.faults[f'{sequence} beside {load}: {fault}'] += 1


def is_clearly_worse(found, reference, calls):
    """Both numbers of wrong results are out of `calls`. Ours must be twice as high, and higher by
    1 % of the calls, and Fisher's exact test must leave less than 0.1 % to chance."""
    total = found + reference
    as_uneven = sum(math.comb(calls, ours) * math.comb(calls, total - ours)
                    for ours in range(found, total + 1))
    return (found >= max(2 * reference, reference + calls / 100) and
            1000 * as_uneven < math.comb(2 * calls, total))


def print_table(deployments):
    print(f'       {"wrong results":28}' + ''.join(f'{name:>14}' for name in deployments))
    for sequence in (each.__name__ for each in ALL_SEQUENCES):
        print(f'       {sequence:28}' + ''.join(
            f'{each.wrong[sequence]}/{each.calls[sequence]}'.rjust(14)
            for each in deployments.values()))


def compare(size):
    """The servers take turns, so that a change in the machine's load affects all of them."""
    reference = Deployment(newest(), size)
    ours = {'1 worker': Deployment(WIREBIRD, size, 1), '3 workers': Deployment(WIREBIRD, size, 3)}
    for seed in seeds():
        for load in LOADS:
            for each in reference, *ours.values():
                each.run(load, seed)
    print_table({'nats-server': reference} | ours)
    worse = [f'{name}: {times} times {fault}' for name, each in ours.items()
             for sequence, calls in each.calls.items()
             if is_clearly_worse(each.wrong[sequence], reference.wrong[sequence], calls)
             for fault, times in each.faults.items() if fault.split()[0] == sequence]
    if worse:
        raise Failure('\n'.join(['clearly more wrong results than with nats-server', *worse]))


def test_only_a_clear_difference_counts():
    cases = (12, 0, 100), (9, 0, 100), (60, 20, 100), (390, 200, 1000), (50, 0, 10_000)
    expect([is_clearly_worse(*each) for each in cases], [True, False, True, False, False])


test_standalone = functools.partial(compare, 1)
test_cluster = functools.partial(compare, 3)

if __name__ == '__main__':
    main(globals())
