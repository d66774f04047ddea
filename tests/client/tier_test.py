#!/usr/bin/env python3
"""Kills, freezes and drains the nodes of a mixed cluster under library clients.

WIREBIRD_SEEDS=7 replays the choices of a seed, and WIREBIRD_SEEDS=1-20 searches a range."""

import itertools
import os
import random
import signal

from tests.client.traffic import Traffic
from tests.harness import WIREBIRD, Failure, cleanup, cluster, main, newest

FAULTS = {'kill': signal.SIGKILL, 'freeze': signal.SIGSTOP, 'drain': signal.SIGUSR2}


def survive(choices, fault, binary):
    # A client measures one route connection and pauses for the others. A busy machine can outlast
    # that pause, so the exact check of a drain has no other connection.
    count = 1 if fault == 'drain' else 2
    victim, *others = servers = cluster([binary, *choices.sample([WIREBIRD, newest()], count)],
                                        'lame_duck_grace_period: "100s"', workers=count)
    moved = choices.sample(Traffic.NAMES, choices.randint(4, len(Traffic.NAMES)))
    traffic = Traffic(
        lambda name: f'127.0.0.1:{(victim if name in moved else choices.choice(others)).port}',
        **({'ping_ms': 100, 'timeout_ms': 2500} if fault == 'freeze' else {}))
    traffic.start(servers, request_ms=30_000 if fault == 'drain' else 200)
    victim.signal(FAULTS[fault])
    if fault == 'drain':
        traffic.await_departure(victim)
        traffic.stop(others)
        return traffic.check_lossless(moved)
    traffic.await_clients(others)
    victim.kill()
    traffic.stop(others)
    for name in moved:
        events = traffic.clients[name].events
        assert any('disconnected' in each for each in events), (name, events)
        assert 'next reconnected' in events, (name, events)
    for name, nats in traffic.clients.items():
        for numbers in nats.numbers.values() if name != 'responder' else ():
            assert len(numbers) == len(set(numbers)), f'{name} has duplicates'
    traffic.start(others)
    traffic.stop(others)
    traffic.check_lossless([])


def test_clients_survive_each_fault_of_each_kind_of_server():
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '1').partition('-')
    for seed in range(int(first), int(last or first) + 1):
        choices = random.Random(seed)
        for fault, binary in itertools.product(FAULTS, (newest(), WIREBIRD)):
            try:
                survive(choices, fault, binary)
            except Exception as error:
                raise Failure(f'WIREBIRD_SEEDS={seed}: {fault} {binary}') from error
            cleanup.close()


if __name__ == '__main__':
    main(globals())
