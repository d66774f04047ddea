"""Draws two linked servers with access rules, and predicts who may see a message.

The model knows the live message and the subjects under which nats-server stores it in the
publisher's account. It knows none of the copies that Wirebird adds, so they may reach nobody else.
"""

import collections
import json

LINKS = 'leaf', 'leaf without storage', 'route', 'gateway'
TOPICS = 't.a', 't.b', 't.c', 't.open'
ACCOUNTS = 'FEED', 'APP', 'THIRD'  # a leaf connection carries only APP
HUB, SITE = 0, 1
STORED = ['$MQTT.msgs.>', '$MQTT.sub.>']
INFRASTRUCTURE = ['$MQTT.>', '$JS.>', '$JSC.>', '$NRG.>', '$SYS.>', '_R_.>', '_INBOX.>', 'mark.>']

# `topic` is the subject under which an MQTT client would get this copy.
Copy = collections.namedtuple('Copy', 'server account subject topic')
Import = collections.namedtuple('Import', 'servers kind source target pattern prefix')


def matches(pattern, subject):
    wanted, tokens = pattern.split('.'), subject.split('.')
    if wanted[-1] == '>' and len(tokens) >= len(wanted):
        wanted, tokens = wanted[:-1], tokens[:len(wanted) - 1]
    return len(wanted) == len(tokens) and all(a in ('*', b) for a, b in zip(wanted, tokens))


class Rules(collections.namedtuple('Rules', 'allow deny', defaults=([], []))):
    def permit(self, subject):
        return (any(matches(each, subject) for each in self.allow or ['>'])
                and not any(matches(each, subject) for each in self.deny))

    def __str__(self):
        return json.dumps({name: rules for name, rules in self._asdict().items() if rules})


class Model:
    def __init__(self, draw, link):
        self.link, self.is_leaf = link, link.startswith('leaf')
        kind, prefix = draw.choice([('stream', ''), ('stream', 'p.'), ('service', '')])
        self.imports = [Import((HUB, SITE), kind, 'FEED', 'APP', 't.>', prefix)]
        patterns = draw.choice([['$MQTT.JSA.>'], ['t.a', '$MQTT.JSA.>'], ['t.a', '$MQTT.msgs.t.>']])
        self.imports += [
            Import((HUB,) if self.is_leaf else (HUB, SITE), 'stream', 'APP', 'THIRD', each,
                   'x.' if 'JSA' in each else '') for each in patterns]
        self.mappings = collections.defaultdict(dict)
        if draw.random() < 0.3:
            self.mappings[HUB, 'FEED'] = self.mappings[SITE, 'FEED'] = {'t.c': 't.b'}
        if self.is_leaf and kind == 'stream' and draw.random() < 0.4:
            self.mappings[HUB, 'APP'] = {prefix + 't.c': prefix + 't.b'}

        def topics():
            return sorted({front + each for each in draw.sample(TOPICS[:3], draw.randint(1, 2))
                           for front in draw.choice([('', prefix), ('', prefix), ('',)])})

        def link_rules():
            closed = STORED if link == 'leaf' and draw.random() < 0.3 else []
            return draw.choice([Rules(deny=topics() + closed), Rules(deny=topics()),
                                Rules(topics() + ['t.open', 'p.t.open'] + INFRASTRUCTURE)])
        # For the messages that leave each server.
        self.exits = [link_rules(), link_rules()] if self.is_leaf else 2 * [
            link_rules() if link == 'route' else Rules()]
        self.denies_at_site = draw.random() < 0.5
        self.users = [Rules(), Rules(deny=topics()), Rules(deny=topics() + STORED),
                      Rules(topics() + [draw.choice(['$MQTT.JSA.>', '$MQTT.>', '*.*.t.*'])]),
                      Rules(['$MQTT.msgs.>']), Rules(deny=topics() + STORED[:1])]

    def mapped(self, server, account, subject):
        return self.mappings[server, account].get(subject, subject)

    def imported(self, copy, kinds):
        return {Copy(copy.server, each.target, each.prefix + copy.subject, each.prefix + copy.topic)
                for each in self.imports
                if copy.server in each.servers and each.source == copy.account
                and each.kind in kinds and matches(each.pattern, copy.subject)}

    def spread(self, first):
        """Returns all that imports and the link make of one published subject."""
        near = {first} | self.imported(first, ['stream', 'service'])
        # Routes and gateways carry a message in front of its stream imports.
        leaving = ({each for each in near if each.account == 'APP'} if self.is_leaf else
                   {first} | self.imported(first, ['service']))
        far = {each._replace(server=1 - each.server) for each in leaving
               if self.exits[each.server].permit(each.subject)}
        if self.is_leaf:
            far = {each._replace(subject=(name := self.mapped(*each[:3])), topic=name)
                   if each.subject == each.topic else each for each in far}
        return near.union(far, *(self.imported(each, ['stream']) for each in far))

    def live_copies(self, server, account, subject):
        topic = self.mapped(server, account, subject)
        return self.spread(Copy(server, account, topic, topic))

    def copies(self, server, account, subject, qos, retain):
        topic = self.mapped(server, account, subject)
        found = self.live_copies(server, account, subject)
        for applies, write, read in ((qos > 0, '$MQTT.msgs.' + topic, '$MQTT.sub.session'),
                                     (qos == 2, '$MQTT.qos2.in.client.1', '$MQTT.JSA.id.API.1'),
                                     (retain, '$MQTT.rmsgs.' + topic, '$MQTT.JSA.id.API.1')):
            for stored in self.spread(Copy(server, account, write, topic)) if applies else ():
                found |= {stored} | self.spread(stored._replace(subject=read))
        # As nats-server does, the exporter of a service stores its requests if it has mappings,
        # which a JetStream domain gives it.
        for each in self.imported(Copy(server, account, topic, topic), ['service']):
            if qos > 0 and self.is_leaf:
                found |= self.copies(*each[:3], 1, False)
        return found

    def account_block(self, server, name):
        exports, imports = [], []
        for each in self.imports:
            exporter, importer = (each.source, each.target)[::1 if each.kind == 'stream' else -1]
            if server in each.servers and name == exporter:
                exports.append({each.kind: each.pattern})
            if server in each.servers and name == importer:
                imports.append({each.kind: {'account': exporter, 'subject': each.pattern}}
                               | ({'prefix': each.prefix[:-1]} if each.prefix else {}))
        users = [f'{{user: {name}{number}, password: {name}{number}, '
                 f'permissions: {{subscribe: {rules}}}}}'
                 for number, rules in enumerate(self.users)]
        if name == 'APP':
            down, up = (Rules(each.allow) if self.denies_at_site else each for each in self.exits)
            users.append('{user: site, password: site, '
                         f'permissions: {{publish: {up}, subscribe: {down}}}}}')
        return (f'{name} {{ jetstream: true, users: [{", ".join(users)}]\n'
                f'exports: {json.dumps(exports)}, imports: {json.dumps(imports)}\n'
                f'mappings: {json.dumps(self.mappings[server, name])} }}\n')
