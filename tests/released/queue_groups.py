"""Queue groups beside a release. Before c0c02337, it has neither policies nor long lines.

    WIREBIRD_RELEASE=BINARY python3 -m tests.released.queue_groups
"""

import os

from tests.compatibility.probes import is_valid
from tests.harness import main
from tests.links.many_groups_test import LONG_LINE, pair, serve_all
from tests.links.pairs import KINDS
from tests.links.queue_policies_test import lose_nothing_beside


def test_policies_lose_nothing():
    release = os.environ['WIREBIRD_RELEASE']
    lose_nothing_beside(release, has_policies=is_valid(release, 'local_queue_groups: true'))


def test_all_groups_are_served_and_plain_subscriptions_once():
    for kind in KINDS:
        serve_all(*pair(kind, far=os.environ['WIREBIRD_RELEASE']), LONG_LINE)


if __name__ == '__main__':
    main(globals())
