"""Every payload is a unique marker, and every client subscribes as widely as it may. Any marker in
the bytes that a client receives must be one that access_model.py allows.

WIREBIRD_SEEDS=7 replays a seed, and WIREBIRD_SEEDS=1-50 searches a range."""

import base64
import collections
import functools
import itertools
import json
import os
import random
import re

from tests.engine import engines
from tests.harness import free_port, main, settle, wait_for
from tests.mqtt.access_model import ACCOUNTS, HUB, LINKS, SITE, TOPICS, Model
from tests.mqtt.brokers import Broker

# A new cluster may drop a request, and the login has to fail in time for another attempt.
OPTIONS = 'js_api_timeout: "15s", ack_wait: "1h", stream_replicas: 1\n'
Reader = collections.namedtuple('Reader', 'server account rules kind client')


class Recorder:
    """A socket that keeps all that it has received."""

    def __init__(self, socket):
        self.inner, self.bytes = socket, b''

    def __getattr__(self, name):
        return getattr(self.inner, name)

    def recv(self, size):
        self.bytes += (piece := self.inner.recv(size))
        return piece

    def markers(self):
        """JetStream's API returns payloads in Base64."""
        decoded = map(base64.b64decode, re.findall(rb'"data":"([\w+/=]+)"', self.bytes))
        return set(map(int, re.findall(rb'<marker (\d+)>', b''.join([self.bytes, *decoded]))))


def link_block(model, server, ports):
    own, urls = f'listen: "127.0.0.1:{ports[server]}"', [f'"nats://127.0.0.1:{n}"' for n in ports]
    if model.link == 'route':
        return (f'cluster {{ name: c, {own}, routes: [{urls[HUB]}, {urls[SITE]}]\n'
                f'permissions {{ export: {model.exits[server]} }} }}')
    if model.link == 'gateway':
        return (f'cluster {{ name: c{server}, listen: "127.0.0.1:{ports[2 + server]}"\n'
                f'routes: [{urls[2 + server]}] }}\ngateway {{ name: c{server}, {own}\n'
                f'gateways: [{{name: c{1 - server}, url: {urls[1 - server]}}}] }}')
    if server == HUB:
        return f'leafnodes {{ {own} }}'
    remotes = [{'url': f'nats://site:site@127.0.0.1:{ports[HUB]}', 'account': 'APP'}]
    if model.denies_at_site:
        remotes[0] |= {'deny_imports': model.exits[HUB].deny,
                       'deny_exports': model.exits[SITE].deny}
    storage = '' if model.link == 'leaf' else 'default_js_domain { APP: d0 }\n'
    return f'{storage}leafnodes {{ remotes: {json.dumps(remotes)} }}'


def start(model, draw):
    ports, servers = [free_port() for _ in range(4)], []
    for server in HUB, SITE:
        blocks = ''.join(model.account_block(server, name) for name in ACCOUNTS)
        if server == SITE and model.link == 'leaf without storage':
            blocks = blocks.replace('APP { jetstream: true,', 'APP {')
        servers.append(Broker(
            more=f'system_account: SYS\naccounts {{ SYS {{}}\n{blocks} }}\n'
                 + link_block(model, server, ports),
            mqtt=OPTIONS, jetstream=f'domain: d{server}' if model.is_leaf else '',
            name=f'n{server}', workers=draw.randint(1, 3), wait='monitoring'))
    for name in () if model.is_leaf else ACCOUNTS:
        engines.insist(servers[HUB].client(name + '0'), 'STREAM.CREATE.PROBE', name='PROBE',
                       storage='memory')
    return servers


def subscribe_devices(model, draw, broker, server, account):
    def add(kind, number, filters, qos, **properties):
        device = broker.device5(login=f'{account}{number}', **properties)
        device.socket, device.acknowledges = Recorder(device.socket), kind != 'stuck member'
        device.granted(*filters, qos=qos)
        return Reader(server, account, model.users[number], kind, device)

    yield add('witness', 0, ['#'], 1)
    yield add('device', 1, ['#'], draw.randrange(3))
    yield add('device', 3, [each.replace('.', '/') for each in model.users[3].allow[:-1]], 1)
    if account == 'APP' and (server == SITE or draw.random() < 0.5):
        yield add('stuck member', 0, ['$share/g/#'], 1, receive=1)
        yield add('member', 0, ['$share/g/#'], 1)
        yield add('namesake', draw.randrange(2), ['$share/g/t/+'], draw.randrange(2))


def subscribe_clients(model, broker, server, account):
    for number, rules in enumerate(model.users):
        client = broker.client(f'{account}{number}')
        client.socket = Recorder(client.socket)
        # The allow list of a route ignores interest that is wider than its entries.
        for pattern in rules.allow or ['>', '$MQTT.>']:
            client.subscribe(pattern)
        yield Reader(server, account, rules, 'NATS client', client)


def may_see(reader, copies):
    def subject_of(copy):
        if reader.kind != 'NATS client':
            return copy.topic
        # Deny rules apply to the subject under which a consumer's message is shown.
        is_renamed = copy.subject.startswith('$MQTT.sub.') and reader.rules.deny
        return '$MQTT.msgs.' + copy.topic if is_renamed else copy.subject
    return any(each[:2] == reader[:2] and reader.rules.permit(subject_of(each)) for each in copies)


def await_settled_consumer(witness, client):
    """The hub's mapping gives one topic both stored and unstored messages. Just after a SUBSCRIBE,
    a stored message discards the unstored ones in front of it, which may be older than the
    subscription. The server holds this unstored message until that time is over."""
    client.publish('settled', 'now', headers={'Nmqtt-Pub': '1'})
    assert witness.client.wait(lambda: b'settled' in witness.client.socket.bytes)


def await_permitted(model, readers, messages):
    """A server that delivered nothing would leak nothing."""
    for reader in readers:
        if reader.kind != 'witness':
            continue
        is_cut_off = model.link == 'route' and model.exits[HUB].allow  # it ignores `#`
        due = {number for number, each in enumerate(messages)
               if may_see(reader, model.live_copies(*each[:3])) and reader.account == 'APP'
               and not (is_cut_off and each[0] != reader.server)}
        try:
            assert reader.client.wait(lambda: due <= reader.client.socket.markers())
        except TimeoutError:
            missing = [messages[each] for each in due - reader.client.socket.markers()]
            raise AssertionError(f'{reader[:4]} lacks {missing}: {vars(model)}') from None


def await_passed_job(readers, publisher):
    """Of so many jobs, a stuck member gets several, which only an envelope brings to another."""
    members = [each for each in readers if each.kind in ('member', 'stuck member')]
    jobs = {f'job {number}' for number in range(8)}
    for each in jobs:
        publisher.publish('t/open', each, 1)
    wait_for('all jobs', lambda: jobs <= {
        one.body for each in members for one in each.client.flush().messages})


def play(seed):
    draw = random.Random(seed)
    model = Model(draw, LINKS[seed % len(LINKS)])
    servers = start(model, draw)
    probes = [[each.client(name + '0') for each in servers]
              for name in (['APP'] if model.is_leaf else ACCOUNTS)]

    def settle_all():
        for pair in probes:
            settle(pair, pair)

    settle_all()
    places = [(HUB, 'APP'), (SITE, 'APP'), (HUB, 'THIRD')]
    sources = list(itertools.product((HUB, SITE), ('FEED', 'APP')))
    publishers = {at: servers[at[0]].device_soon(user=at[1] + '0') for at in sources + places[2:]}
    readers = [each for at in places
               for each in subscribe_devices(model, draw, servers[at[0]], *at)]
    readers += [each for at in places for each in subscribe_clients(model, servers[at[0]], *at)]
    settle_all()
    if model.mappings[HUB, 'APP']:
        await_settled_consumer(readers[0], probes[0][HUB])
    messages = [(*at, topic, qos, qos != 1 and draw.random() < 0.3)
                for at in sources for topic in TOPICS for qos in (1, 1, draw.choice([0, 2]))]
    draw.shuffle(messages)
    for number, (server, account, topic, qos, retain) in enumerate(messages):
        publisher = publishers[server, account]
        publisher.publish(topic.replace('.', '/'), f'<marker {number}>', qos, retain)
    await_permitted(model, readers, messages)
    await_passed_job(readers, publishers[SITE, 'APP'])
    settle_all()
    leaks = [f'{reader[:4]} has {messages[number]}' for reader in readers
             for number in sorted(reader.client.flush().socket.markers())
             if not may_see(reader, model.copies(*messages[number]))]
    assert not leaks, '\n'.join([str(vars(model)), *leaks])


def seeded_tests():
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '8-11').partition('-')
    return {f'test_seed_{seed}': functools.partial(play, seed)
            for seed in range(int(first), int(last or first) + 1)}


if __name__ == '__main__':
    main(seeded_tests())
