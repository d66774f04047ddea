"""Queue groups beside release e91fa673, which has neither policies nor long lines.

    WIREBIRD_RELEASE=BINARY python3 -m tests.released.queue_groups
"""

import os

from tests.harness import main
from tests.links.many_groups_test import LONG_LINE, pair, serve_all
from tests.links.pairs import KINDS
from tests.links.queue_policies_test import lose_nothing_beside


def test_policies_lose_nothing():
    lose_nothing_beside(os.environ['WIREBIRD_RELEASE'])


def test_all_groups_are_served_and_plain_subscriptions_once():
    for kind in KINDS:
        serve_all(*pair(kind, far=os.environ['WIREBIRD_RELEASE']), LONG_LINE)


if __name__ == '__main__':
    main(globals())
