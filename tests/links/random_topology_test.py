#!/usr/bin/env python3
"""Random topologies of clusters, gateways and chains of leaf nodes deliver each message exactly
once to each subscription and to one member of each queue group, also after links were cut.

Multiples of 4 as seeds mix the newest nats-server with Wirebird, other even ones 2.9.10. That
is never a hub here: as one, it loses and duplicates messages also in a topology without Wirebird.
In a cluster of spokes, both releases pass messages for queue groups between a route and the hub,
so plain subscriptions may get those messages again. Only such topologies tolerate that.
WIREBIRD_SEEDS=7 replays a seed, and WIREBIRD_SEEDS=1-500 searches a range."""

import collections
import itertools
import os
import random

from tests import harness as server
from tests.harness import Client, drain, newest, settle
from tests.harness.nodes import BINARY, OLDEST, Node, main
from tests.links.cable import Cable
from tests.links.supercluster import ACCOUNTS

SUBJECTS = ['s.a.x', 's.a.y', 's.b.x', 's.b.y', 's.c']
PATTERNS = [*SUBJECTS, 's.*.x', 's.a.*', 's.*', 's.b.>', 's.>']
Ports = collections.namedtuple('Ports', 'listens cable')


def matches(pattern, subject):
    for wanted, token in itertools.zip_longest(pattern.split('.'), subject.split('.')):
        if wanted == '>' and token is not None:
            return True
        if token is None or wanted not in ('*', token):
            return False
    return True


class Topology:
    """One to three clusters with gateways, and clusters of leaf nodes, each below an earlier
    cluster. Every link passes through the cable in front of its listener."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.binaries = [BINARY] if seed % 2 else [BINARY, BINARY, OLDEST if seed % 4 else newest()]
        self.cables, self.nodes, self.description = [], [], []
        self.has_nats_server_in_spoke_cluster = False
        regions = self.random.choice((1, 2, 2, 3))
        sizes = [self.random.choice((1, 2, 2, 3)) if i < regions else self.random.choice((1, 1, 2))
                 for i in range(regions + self.random.randint(2, 3))]
        self.gateways = [[self.listener() for _ in range(size)] for size in sizes[:regions]]
        self.hubs = [[self.listener() for _ in range(size)] for size in sizes]
        for number, size in enumerate(sizes):
            # Half of the leaf nodes continue a chain.
            parent = self.random.choice((number - 1, self.random.randrange(number or 1)))
            self.add_cluster(number, size, None if number < regions else parent)

    def listener(self):
        port = server.free_port()
        self.cables.append(Cable(port))
        return Ports(port, self.cables[-1])

    def gateway_block(self, number, member):
        if number >= len(self.gateways) or len(self.gateways) == 1:
            return ''
        own = self.gateways[number][member]
        remotes = ', '.join(
            f'{{name: c{other}, url: "nats://127.0.0.1:{self.random.choice(ports).cable.port}"}}'
            for other, ports in enumerate(self.gateways[:number]))
        return (f'gateway {{ name: c{number}, listen: "127.0.0.1:{own.listens}", '
                f'advertise: "127.0.0.1:{own.cable.port}", connect_retries: 100, '
                f'gateways: [{remotes}] }}\n')

    def add_cluster(self, number, size, parent):
        routes = [self.listener() for _ in range(size)] if size > 1 else []
        for member in range(size):
            remotes = ''
            if parent is not None:
                hub = self.random.choice([each for each in self.hubs[parent] if each])
                remotes = f'{{url: "nats://a:a@127.0.0.1:{hub.cable.port}", account: A}}'
            text = (f'{ACCOUNTS}{self.gateway_block(number, member)}leafnodes {{ '
                    f'listen: "127.0.0.1:{self.hubs[number][member].listens}", '
                    f'no_advertise: true, remotes: [{remotes}] }}\n')
            binary, workers = self.random.choice(self.binaries), self.random.choice((1, 2, 3))
            if binary == OLDEST and (member > 0 or number == len(self.hubs) - 1):
                self.hubs[number][member] = None
            elif binary == OLDEST:
                binary = BINARY
            if binary != BINARY and parent is not None and routes:
                self.has_nats_server_in_spoke_cluster = True
            no_pool = '' if binary == OLDEST else ', pool_size: -1'
            cluster = {'cluster': None} if not routes else {
                'cluster': f'c{number}', 'route_port': routes[member].listens,
                'routes': [each.cable.port for each in routes[:member]],
                'in_cluster': f'advertise: "127.0.0.1:{routes[member].cable.port}"{no_pool}'}
            self.nodes.append(Node(binary, f'c{number}n{member}', text, workers=workers, **cluster))
            self.description.append(f'c{number}n{member}: {os.path.basename(binary)}, {workers} '
                                    f'workers, hub {parent}')

    def changes(self):
        return sum(each.changes for each in self.cables)


class Conversation:
    """Two clients at each server, which may be on different workers."""

    def __init__(self, topology):
        self.topology, self.random = topology, topology.random
        self.sessions = [Client(each, 'a') for each in topology.nodes for _ in range(2)]
        self.subscriptions = {}  # by sid: session, pattern and queue group
        self.numbers = itertools.count()

    def change_subscriptions(self):
        for sid in self.random.sample(sorted(self.subscriptions), len(self.subscriptions) // 2):
            self.sessions[self.subscriptions.pop(sid)[0]].send(f'UNSUB {sid}\r\n')
        for _ in self.sessions:
            sid = str(next(self.numbers))
            session, pattern, queue = self.subscriptions[sid] = (
                self.random.randrange(len(self.sessions)), self.random.choice(PATTERNS),
                self.random.choice(('', '', 'q', 'q', 'r')))
            self.sessions[session].send(f'SUB {pattern} {queue} {sid}\r\n')

    def receiver(self, sid):
        return self.subscriptions[sid][2] or sid

    def may_repeat(self, body, receiver):
        subject = body.split()[-2]
        return (self.topology.has_nats_server_in_spoke_cluster and receiver in self.subscriptions
                and any(queue and matches(pattern, subject)
                        for _, pattern, queue in self.subscriptions.values()))

    def play_round(self):
        """Every client publishes on every subject. Returns the deliveries that are missing."""
        name, wanted = next(self.numbers), collections.Counter()
        for (number, session), subject in itertools.product(enumerate(self.sessions), SUBJECTS):
            for copy in range(2):  # a run
                body = f'{name} from {number} to {subject} {copy}'
                session.publish(subject, body)
                wanted.update({(body, self.receiver(sid)) for sid, (_, pattern, _) in
                               self.subscriptions.items() if matches(pattern, subject)})
        settle(self.sessions, self.sessions)
        got = collections.Counter(
            (one.body, self.receiver(one.sid)) for each in self.sessions for one in drain(each)
            if one.body.startswith(f'{name} '))
        surplus = [each for each in got - wanted if not (wanted[each] and self.may_repeat(*each))]
        assert not surplus, f'delivered too often: {sorted(surplus)[:10]}'
        return sorted(wanted - got)

    def check(self):
        """Messages may be lost until the links are back and know all interest, and later only
        while a link begins or ends, as when two servers have dialled each other at once."""
        settle(self.sessions, self.sessions)
        missing = []

        def is_exact():
            before = self.topology.changes()
            missing[:] = self.play_round()
            if missing:
                return False
            missing[:] = self.play_round()
            assert not missing or self.topology.changes() != before, f'lost: {missing[:10]}'
            return not missing

        try:
            server.wait_for('a round without losses', is_exact)
        except server.Failure as failure:
            raise server.Failure(f'{failure}; lost: {missing[:10]}') from None


def play(seed):
    topology = Topology(seed)
    conversation = Conversation(topology)
    try:
        for cuts in (False, False, True):
            conversation.change_subscriptions()
            if cuts:
                used = [each for each in topology.cables if each.sockets]
                for each in topology.random.sample(used, (len(used) + 1) // 2):
                    each.cut()
                conversation.change_subscriptions()
            conversation.check()
    except Exception:
        print(f'seed {seed}', *topology.description, conversation.subscriptions, sep='\n    ')
        raise


def tests_of_seeds():
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '3-4').partition('-')
    return {f'test_seed_{seed}': lambda seed=seed: play(seed)
            for seed in range(int(first), int(last or first) + 1)}


if __name__ == '__main__':
    main(tests_of_seeds())
