"""The clients of a network, and the comparison of what they get with the model."""

import collections
import itertools

from tests.harness import Failure, drain, retry, settle, wait_for

from .model import Due, deliveries, matches, receiver_of
from .plan import TAILS

Delivery = collections.namedtuple('Delivery', 'message receiver subject')


class Conversation:
    """Each account has a free and a limited client at each server, which may be on different
    workers. Members of queue groups answer requests."""

    def __init__(self, network):
        self.network, self.plan = network, network.plan
        self.clients, self.joined = {}, collections.defaultdict(list)
        for (name, node), account in itertools.product(network.nodes.items(), self.plan.accounts()):
            free = node.client(account, no_responders=False)
            self.clients[name, account, False] = free.subscribe(f'inbox.{name}-{account}', 'inbox')
            self.clients[name, account, True] = node.client(f'limited{account}')
            self.joined[account, self.plan.top_of(self.plan.vertex_of(name), account)].append(free)
        self.subscriptions, self.receivers = {}, {}  # by sid; `receivers` keeps the ended ones
        self.numbers = itertools.count()
        self.due, self.got, self.answerable = {}, collections.Counter(), set()
        self.void_rounds = set()

    def client_of(self, subscription):
        return self.clients[subscription.server, subscription.account, subscription.is_limited]

    def subscribe(self, subscriptions):
        for each in subscriptions:
            sid = str(next(self.numbers))
            self.subscriptions[sid], self.receivers[sid] = each, receiver_of(self.plan, sid, each)
            self.client_of(each).send(f'SUB {each.pattern} {each.queue} {sid}\r\n')

    def unsubscribe(self, sids):
        for sid in sids:
            self.client_of(self.subscriptions.pop(sid)).send(f'UNSUB {sid}\r\n')

    def pass_markers(self):
        """In each account, a new subscription and then a marker pass between all servers. So each
        link is up, and has carried all that was on it before."""
        for each in self.clients.values():
            each.flush()
        for clients in self.joined.values():
            settle(clients, clients)

    def settle(self):
        """A subscription can cause interest in an exporting account, and that can change what a
        site announces for its service imports. Each of these steps needs a pass of markers."""
        wait_for('all routes', self.network.has_all_routes)
        for _ in range(3 if self.plan.rules else 1):
            self.pass_markers()

    def publish(self, number):
        """Each server gets two plain messages and a request on each subject."""
        for server, (account, stem), tail in itertools.product(self.network.nodes,
                                                               self.plan.stems(), TAILS):
            subject = f'{stem}.{tail}'
            receivers = deliveries(self.plan, self.subscriptions, server, account, subject)
            for kind in 'first', 'second', 'request':
                body = f'{number} {kind} on {subject} in {account} at {server}'
                reply = f'inbox.{server}-{account}' if kind == 'request' else ''
                self.clients[server, account, False].publish(subject, body, reply)
                for (receiver, name), due in receivers.items():
                    delivery = Delivery(body, receiver, name)
                    self.due[delivery] = Due(may_repeat=True) if self.may_repeat(delivery) else due
                    if reply and due.is_answerable() and receiver.startswith('group'):
                        self.answerable.add(delivery)

    def collect(self):
        for client in self.clients.values():
            for each in drain(client.flush()):
                if each.sid == 'inbox':
                    self.got[Delivery(each.body, 'the requester', each.subject)] += 1
                elif each.sid in self.receivers:
                    delivery = Delivery(each.body, self.receivers[each.sid], each.subject)
                    self.got[delivery] += 1
                    if delivery in self.answerable:
                        self.answer(client, each.reply, delivery)

    def answer(self, client, reply, request):
        self.answerable.remove(request)
        *_, account, _, server = request.message.split()
        body = f'{request.message}, answered by {request.receiver}'
        self.due[Delivery(body, 'the requester', f'inbox.{server}-{account}')] = Due()
        client.publish(reply, body)

    def may_repeat(self, delivery):
        """In a cluster of spokes, nats-server passes messages for queue groups between a route and
        the hub, so plain subscriptions may get those messages again."""
        return (self.network.has_nats_server_in_a_site_cluster()
                and delivery.receiver.startswith('subscription')
                and any(each.queue and matches(each.pattern, delivery.subject)
                        for each in self.subscriptions.values()))

    def differences(self):
        """Covers the earlier rounds too, so a late duplicate is found."""
        return sorted(each for each in {*self.got, *self.due}
                      if not (each in self.due and self.due[each].allows(self.got[each]))
                      and each.message.split()[0] not in self.void_rounds)

    def play_round(self):
        """Returns False if a link has begun or ended meanwhile, as when two servers have dialled
        each other at once. Such a round proves nothing."""
        number, changes = str(next(self.numbers)), self.network.changes()
        self.settle()
        self.publish(number)
        # Each pass takes every message over at least one link. One that is missing after as many
        # passes as its longest path has links is lost.
        for _ in range(2 * len(self.network.nodes)):
            self.pass_markers()
            self.collect()
            if all(self.got[each] for each in self.differences()):
                break
        self.pass_markers()
        self.collect()
        if self.differences() and self.network.changes() != changes:
            self.void_rounds.add(number)
        return number not in self.void_rounds

    def check(self):
        self.pass_markers()  # the links are up before the first round counts their changes
        retry('a round without a change of links', self.play_round, most=5)
        if differences := self.differences():
            raise Failure('\n'.join([
                f'{len(differences)} deliveries differ from the model',
                *(f'{each.message}: {each.receiver} got {self.got[each]} on {each.subject}, '
                  f'instead of {int(each in self.due)}' for each in differences[:40]),
                repr(self.plan), *self.network.description,
                *(f'{sid}: {each}' for sid, each in self.subscriptions.items())]))
