"""Plays seeded stories on a release and on this tree, and fails where this tree does worse."""

import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import signal
import subprocess
import sys
import time

from tests.topology.previous import capacity, differences, judge, story as stories, totals, trial
from tests.topology.previous.configuration import configuration

SEEDS, MINUTES, PLAY_SECONDS_MAX = 32, 14.5, 300
FIRST_PORTS = {'client': 4222, 'route': 6222, 'gateway': 7222, 'leaf': 7422, 'http': 8222}
LINES_OF_A_VERDICT = 3


def read_arguments(arguments):
    parser = argparse.ArgumentParser('python3 -m tests.topology.previous', description=__doc__)
    parser.add_argument('release', help='the wirebird of the release')
    parser.add_argument('tree', help='the wirebird to judge')
    parser.add_argument('--last-release', dest='ordered', action='store_const', default=[],
                        const=differences.ORDERED, help='the ordered differences apply')
    parser.add_argument('--from', dest='first', type=int, default=1, help='the first seed')
    parser.add_argument('--seeds', type=int, default=SEEDS,
                        help='the number of stories; with 0, only the capacity is compared')
    parser.add_argument('--minutes', type=float, help='after this time, unfinished stories fail '
                        f'(default: {MINUTES} for {SEEDS} seeds or fewer, and more in proportion)')
    parser.add_argument('--parallel', type=int, default=2 * len(os.sched_getaffinity(0)),
                        help='stories at a time (default: two for each core)')
    parser.add_argument('--results', type=pathlib.Path, default='build/results/soak-previous',
                        help='gets a folder for each story')
    wanted = parser.parse_args(arguments)
    for program in wanted.release, wanted.tree:
        if not os.path.isfile(program) or not os.access(program, os.X_OK):
            parser.error(f'{program} is not a program')
    if wanted.seeds < 0 or wanted.parallel < 1:
        parser.error('--seeds must be at least 0, and --parallel at least 1')
    wanted.minutes = wanted.minutes or MINUTES * max(1, wanted.seeds / SEEDS)
    return wanted


def write_files(story, folder):
    """The configurations have the usual ports, and link the servers directly."""
    def port_of(server, kind, _=None):
        return FIRST_PORTS[kind] + int(server[1:])

    folder.mkdir(parents=True, exist_ok=True)
    (folder / 'story.json').write_text(json.dumps(story, indent=1) + '\n')
    for site in story['sites'].values():
        for server in site['workers']:
            (folder / f'{server}.conf').write_text(
                configuration(story, server, port_of, port_of, 'store'))


class Run:
    def __init__(self, wanted):
        self.wanted, self.end = wanted, time.monotonic() + 60 * wanted.minutes

    def folder_of(self, seed):
        return self.wanted.results / f'seed-{seed}'

    def command(self, seed, binary, folder):
        return [sys.executable, '-m', 'tests.topology.previous.play',
                str(self.folder_of(seed) / 'story.json'), binary, str(folder)]

    def play(self, seed, binary, folder):
        return self.record_of(self.command(seed, binary, folder), folder)

    def record_of(self, command, folder):
        """The command runs as a process group with a network namespace of its own."""
        folder.mkdir(parents=True, exist_ok=True)
        (record := folder / 'record.json').unlink(missing_ok=True)
        environment = {name: value for name, value in os.environ.items()
                       if name != 'WIREBIRD_TEST_NETWORK'}
        end = time.monotonic() + PLAY_SECONDS_MAX
        if time.monotonic() < self.end:
            with (folder / 'output').open('w') as output, subprocess.Popen(
                    command, stdout=output, stderr=subprocess.STDOUT, env=environment,
                    start_new_session=True) as child:
                while child.poll() is None and time.monotonic() < min(end, self.end):
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        child.wait(1)
                if child.poll() is None:
                    os.killpg(child.pid, signal.SIGKILL)
                elif record.exists():
                    return json.loads(record.read_text())
        if time.monotonic() >= self.end:
            raise trial.Undecided('the time is up')
        return {'error': f'the play does not end with a record; see {folder}/output'}

    def compare_capacity(self, policy):
        def measure(side):
            folder = self.wanted.results / f'capacity-{policy}' / side
            return self.record_of([sys.executable, '-m', capacity.__name__, policy,
                                   getattr(self.wanted, side), str(folder)], folder)

        try:
            records = measure('release'), measure('tree')
        except trial.Undecided as why:
            records = 2 * [{'error': str(why)}]
        return list(totals.compare_capacity(self.wanted.ordered, policy, *records))

    def try_story(self, story):
        def player(side):
            folders = (self.folder_of(seed) / f'{side}-{each}' for each in itertools.count(1))
            return lambda: self.play(seed, getattr(self.wanted, side), next(folders))

        seed = story['seed']
        write_files(story, self.folder_of(seed))
        try:
            outcome = trial.try_story(story, self.wanted.ordered, player('release'), player('tree'))
        except trial.Undecided as why:
            undecided = [judge.Finding('undecided', '', '', str(why))]
            outcome = trial.Outcome(undecided, [], collections.Counter(), [], [])
        print('\n'.join(self.describe(story, outcome)) + '\n', end='', flush=True)
        return outcome

    def describe(self, story, outcome):
        seed = story['seed']
        yield (f'{"FAILED" if outcome.failures else "ok    "} seed {seed} ({story["theme"]}), '
               f'{len(outcome.releases) + len(outcome.records)} plays')
        for prefix, found in ('', outcome.failures), ('not repeated: ', outcome.unrepeated):
            for verdict in sorted({each.verdict for each in found}):
                texts = [f'{each.flow}: {each.text}'.removeprefix(': ')
                         for each in found if each.verdict == verdict]
                if len(texts) > LINES_OF_A_VERDICT:
                    texts[LINES_OF_A_VERDICT:] = [f'and {len(texts) - LINES_OF_A_VERDICT} more']
                yield from (f'    {prefix}{verdict}: {each}' for each in texts)
        if outcome.failures:
            again = self.command(seed, self.wanted.tree, self.folder_of(seed) / 'again')
            yield f'    The configurations, logs and records are in {self.folder_of(seed)}. Replay:'
            yield '      python3 ' + ' '.join(again[1:])


def summary(outcomes, results):
    for entry, count in sum((each.ordered for each in outcomes), collections.Counter()).items():
        yield f'ordered, {count} times: {entry.verdict}, #{entry.step}'
    for each in results:
        yield f'{"ok    " if each.has_passed else "FAILED"} {each.text}'
    passed = [not each.failures for each in outcomes] + [each.has_passed for each in results]
    yield f'{passed.count(True)} passed, {passed.count(False)} failed'


def main(arguments):
    wanted = read_arguments(arguments)
    run, seeds = Run(wanted), range(wanted.first, wanted.first + wanted.seeds)
    with concurrent.futures.ThreadPoolExecutor(wanted.parallel) as pool:
        try:
            capacities = pool.map(run.compare_capacity, capacity.POLICIES)
            outcomes = list(pool.map(run.try_story, map(stories.draw, seeds)))
            results = list(itertools.chain.from_iterable(capacities))
        finally:
            run.end = 0  # after an interrupt, this ends the plays
    # Only the first plays count, because repetitions would give suspicious stories more weight.
    if pairs := [(each.releases[0], each.records[0]) for each in outcomes
                 if each.records and 'flows' in each.records[0]]:
        results.append(totals.compare_lost_jobs(wanted.ordered, pairs))
    used = [entry for each in outcomes for entry in each.ordered] + [each.entry for each in results]
    results += [totals.Result(False, f'stale: this difference no longer occurs: {each}')
                for each in differences.stale(wanted.ordered, used, seeds)]
    print(*summary(outcomes, results), sep='\n')
    return int(any(each.failures for each in outcomes) or
               not all(each.has_passed for each in results))


if __name__ == '__main__':
    sys.exit(main(sys.argv[1:]))
