#!/usr/bin/env python3
"""In a settled topology, each plain subscription gets each message once, and each queue group gets
it once if any member may read it, also after links were cut. See random_topology/README.md.

WIREBIRD_SEEDS=7 replays a seed, and WIREBIRD_SEEDS=1-500 searches a range."""

import functools
import os
import random

from tests.harness import newest
from tests.harness.nodes import BINARY, OLDEST, main
from tests.links.random_topology.cases import CASES
from tests.links.random_topology.conversation import Conversation
from tests.links.random_topology.drawing import draw_plan, draw_subscriptions
from tests.links.random_topology.network import Network


def play_seed(seed):
    choices = random.Random(seed)
    others = {0: [newest()], 4: [OLDEST]}.get(seed % 8, [])
    plan = draw_plan(choices, is_mixed=bool(others))
    network = Network(plan, choices, [BINARY, BINARY, *others])
    conversation = Conversation(network)
    for cuts in False, False, True:
        sids = list(conversation.subscriptions)
        conversation.unsubscribe(choices.sample(sids, len(sids) * 3 // 4))
        if cuts:
            network.cut_half_of_the_links()
        conversation.subscribe(draw_subscriptions(choices, plan))
        conversation.check()


def play_case(plan, subscriptions):
    conversation = Conversation(Network(plan, random.Random(0), [BINARY]))
    conversation.subscribe(subscriptions)
    conversation.check()


def all_tests():
    seeds = os.environ.get('WIREBIRD_SEEDS')
    first, _, last = (seeds or '7-8').partition('-')
    cases = {} if seeds else CASES
    return {**{f'test_{name}': functools.partial(play_case, *each) for name, each in cases.items()},
            **{f'test_seed_{seed}': functools.partial(play_seed, seed)
               for seed in range(int(first), int(last or first) + 1)}}


if __name__ == '__main__':
    main(all_tests())
