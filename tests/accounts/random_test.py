#!/usr/bin/env python3
"""Random account configurations and conversations must give the same results on Wirebird as on the
newest nats-server: alone with one and two workers, and in a cluster with that server.

WIREBIRD_SEEDS=7 replays a seed, and WIREBIRD_SEEDS=1-500 searches a range. With WIREBIRD_BINARY set
to nats-server, the test checks that its own results do not depend on chance."""

import itertools
import json
import os
import re
import subprocess

from tests import harness as server
from tests.accounts.random_accounts import PAYLOAD_LIMIT, Scenario
from tests.harness import Client, nodes

REQUEST_INFO = re.compile(r'Nats-Request-Info: (.*)\r\n')


def seeds():
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '1-2').partition('-')
    return range(int(first), int(last or first) + 1)


def plain_subject(subject):
    return '_R_' if subject.startswith('_R_.') else subject


def plain_headers(block):
    """Without times, ids and addresses, and without the Nats-Subject of a 503."""
    if block.startswith('NATS/1.0 503'):
        return '503'
    return REQUEST_INFO.sub(lambda found: repr([
        (key, value) for key, value in sorted(json.loads(found[1]).items())
        if key in ('acc', 'svc', 'user', 'name', 'lang', 'kind', 'server')]), block)


class Run:
    """Plays a scenario on one server, or on a cluster of two."""

    def __init__(self, scenario, binaries, workers):
        self.scenario = scenario
        self.nodes = []
        for number, binary in enumerate(binaries):
            # With one connection for all accounts, no message overtakes the marker of settle().
            self.nodes.append(nodes.Node(
                binary, f'n{number}', scenario.configuration(), workers=workers,
                routes=[each.route_port for each in self.nodes], in_cluster='pool_size: -1',
                cluster='c' if len(binaries) > 1 else None))
        self.markers = [Client(each, 'sync') for each in self.nodes]
        for number, each in enumerate(self.markers):
            each.subscribe(f'marker.{number}')
        for number, node in enumerate(self.nodes if len(binaries) > 1 else ()):
            node.wait_for_interest(f'marker.{1 - number}')
        self.sessions = [
            Client(self.nodes[each.node % len(self.nodes)], each.account, name=f'client {index}',
                   **each.options) for index, each in enumerate(scenario.clients)]
        self.queues = {}  # by client and sid

    def ping_all(self):
        """The second PONG shows that each worker has read the lanes after the first one."""
        sessions = self.sessions + self.markers
        for _ in range(2):
            wanted = [each.pongs + 1 for each in sessions]
            for each in sessions:
                each.send('PING\r\n')
            for each, count in zip(sessions, wanted):
                each.wait(lambda each=each, count=count: each.pongs >= count)

    def settle(self, index):
        """Returns when all that the client has caused has arrived."""
        self.sessions[index].flush()
        self.ping_all()
        here = self.scenario.clients[index].node
        for target in (1 - here, here) if len(self.nodes) > 1 else ():
            self.markers[1 - target].publish(f'marker.{target}')
            self.markers[target].take()
            self.ping_all()

    def collect(self):
        """Returns what all clients have received, and the requests among it."""
        seen, requests = [], []
        for index, session in enumerate(self.sessions):
            seen += [(f'client {index}', 'error', each) for each in session.errors]
            for each in session.messages:
                queue = self.queues.get((index, each.sid))
                if queue:  # the member, and with it the subject and the headers, is chance
                    seen.append((f'group {queue}', each.body))
                    continue
                seen.append((f'client {index}', f'sid {each.sid}', plain_subject(each.subject),
                             plain_subject(each.reply), plain_headers(each.headers), each.body))
                if each.reply:
                    requests.append((seen[-1], index, each.reply))
            session.errors, session.messages = [], []
        return sorted(seen), [each[1:] for each in sorted(requests)]

    def play(self, number, step):
        session = self.sessions[step.client]
        if step.what == 'pub':
            session.publish(step.words, f'm{number}', step.reply, step.headers)
        elif step.what == 'oversize':
            session.publish(step.words, 'x' * (PAYLOAD_LIMIT + 1))
        else:
            session.send(f'{step.what.upper()} {step.words}\r\n')
            if step.what == 'sub' and len(step.words.split()) == 3:
                _, queue, sid = step.words.split()
                self.queues[step.client, sid] = queue
        self.settle(step.client)
        seen, requests = self.collect()
        yield f'step {number}: {step}', seen
        # Two imports may give one client the same request with two replies, in no known order.
        replies = {index: [reply for other, reply in requests if other == index]
                   for index, _ in requests}
        for index, body in itertools.product(list(replies)[:2], step.responses):
            for reply in dict.fromkeys(replies[index]):
                self.sessions[index].publish(reply, body and f'{body}{number}')
            self.settle(index)
            yield f'step {number}: {step}: client {index} responds {body!r}', self.collect()[0]

    def results(self):
        self.settle(0)
        yield 'logins', self.collect()[0]
        for number, step in enumerate(self.scenario.steps):
            yield from self.play(number, step)
        yield 'closed clients', [each.is_closed for each in self.sessions]


def results_of(scenario, binaries, workers=2):
    with nodes.cleanup:
        return list(Run(scenario, binaries, workers).results())


def accepted_scenario(seed, in_cluster):
    """The first scenario of the seed that nats-server accepts. Wirebird must agree on each."""
    for attempt in itertools.count():
        scenario = Scenario(seed, attempt, in_cluster)
        path = nodes.configuration(scenario.configuration())
        theirs, ours = (subprocess.run([each, '-t', '-c', path], capture_output=True, text=True)
                        for each in (nodes.NEWER[-1], nodes.BINARY))
        if theirs.returncode != ours.returncode:
            raise server.Failure(f'seed {seed}:\n{scenario.configuration()}'
                                 f'nats-server: {theirs.stderr}wirebird: {ours.stderr}')
        if theirs.returncode == 0:
            return scenario


def compare(title, scenario, theirs, ours):
    for (what, expected), (_, found) in zip(theirs, ours):
        if expected == found:
            continue
        earlier = itertools.takewhile(lambda each, what=what: each[0] != what, theirs)
        raise server.Failure('\n'.join([
            title, scenario.configuration(),
            *(f'client {index}: {each}' for index, each in enumerate(scenario.clients)),
            *(step for step, _ in earlier if "sub'" in step), what,
            f'nats-server: {expected}', f'wirebird:    {found}']))


def check_seeds(in_cluster, variants):
    """`variants`: for each title, the servers and the number of workers."""
    failures, deliveries = [], 0
    for seed in seeds():
        try:
            scenario = accepted_scenario(seed, in_cluster)
            theirs = results_of(scenario, [nodes.NEWER[-1]] * (2 if in_cluster else 1))
            deliveries += sum(len(seen) for _, seen in theirs[:-1])
            for title, (binaries, workers) in variants.items():
                compare(f'seed {seed}, {title}', scenario, theirs,
                        results_of(scenario, binaries, workers))
        except server.Failure as failure:
            failures.append(str(failure))
        server.started.clear()  # their logs tell of nothing but the limits
    assert not failures, '\n\n'.join(failures)
    assert deliveries > 0


def test_alone():
    check_seeds(False, {'one worker': ([nodes.BINARY], 1), 'two workers': ([nodes.BINARY], 2)})


def test_in_a_mixed_cluster():
    """Each client is on one of the two servers at random, so both play every role."""
    check_seeds(True, {'mixed cluster': ([nodes.BINARY, nodes.NEWER[-1]], 2)})


if __name__ == '__main__':
    nodes.main(globals())
