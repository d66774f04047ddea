"""Plays the situations against Wirebird and against nats-server on Linux's stack, and prints both
scores. Needs root. The exit code is 1 unless Wirebird passes all but its departures."""

import argparse
import sys

from tests.conformance.departures import DEPARTURES
from tests.conformance.packets import IPV4, IPV6
from tests.conformance.player import Player
from tests.conformance.servers import start_linux, start_wirebird
from tests.conformance.situations import names_of
from tests.harness import cleanup, enter_own_network

STACKS = {'wirebird': start_wirebird, 'linux': start_linux}
FAMILIES = {'4': IPV4, '6': IPV6}


def score(stack, family, wanted):
    """Prints what does not pass, and the score. Returns whether a failure is unexpected."""
    with cleanup:
        results = Player(STACKS[stack](family), family).play(names_of(family, wanted.words))
    missed = {name: result for name, result in results.items() if not result.has_passed}
    for name, result in missed.items():
        verdict = 'fails' if result.has_failed else 'undecided'
        if stack == 'wirebird' and name in DEPARTURES:
            print(f'  departs  {name}: {DEPARTURES[name]}')
        else:
            print(f'  {verdict}  {result.report if wanted.verbose else name}')
    print(f'{stack}, {family.name}: {len(results) - len(missed)} of {len(results)} situations pass',
          flush=True)
    return stack == 'wirebird' and not set(missed) <= set(DEPARTURES)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('words', nargs='*', help='play the situations whose names contain one')
    parser.add_argument('--stack', choices=STACKS)
    parser.add_argument('--ip', choices=FAMILIES)
    parser.add_argument('-v', '--verbose', action='store_true', help='show segments of failures')
    wanted = parser.parse_args()
    enter_own_network()
    return any([score(stack, family, wanted)
                for version, family in FAMILIES.items() if wanted.ip in (None, version)
                for stack in STACKS if wanted.stack in (None, stack)])


if __name__ == '__main__':
    sys.exit(main())
