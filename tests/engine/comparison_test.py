"""Plays random JetStream conversations against Wirebird and against the newest nats-server, and
compares all answers, deliveries and advisories.

WIREBIRD_SEEDS=7 replays a seed, and WIREBIRD_SEEDS=1-50 searches a range."""

import contextlib
import difflib
import functools
import os

from tests.engine.comparison.conversation import Conversation
from tests.engine.comparison.deployment import Accounts, Deployment, Operator, Plain
from tests.harness import WIREBIRD, Failure, main, newest, wait_for


def compare(what, expected, found):
    if found != expected:
        sides = ('\n'.join(each).splitlines() for each in (expected, found))
        lines = difflib.unified_diff(*sides, 'nats-server', 'Wirebird', n=6, lineterm='')
        raise Failure('\n'.join([what, *(line[:200] for line in lines)][:120]))


def play(kind, size, seed):
    tenancy, rounds = kind(), 2 if size == 1 else 1
    theirs, ours = (Conversation(Deployment(binary, size, tenancy), f'{kind.__name__}{size}/{seed}')
                    for binary in (newest(), WIREBIRD))
    for (step, expected), (_, found) in zip(theirs.steps(rounds), ours.steps(rounds)):
        compare(step, expected, found)
    with contextlib.suppress(Failure):
        return wait_for('the same events', lambda: theirs.events() == ours.events())
    return compare('events', theirs.events(), ours.events())


def tests_of_seeds():
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '1').partition('-')
    return {f'test_{kind.__name__.lower()}_on_{size}_seed_{seed}':
            functools.partial(play, kind, size, seed)
            for seed in range(int(first), int(last or first) + 1)
            for size in (1, 3) for kind in (Plain, Accounts, Operator)}


if __name__ == '__main__':
    main(tests_of_seeds())
