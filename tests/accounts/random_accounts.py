"""Random account configurations and conversations, which follow from a seed.

What nats-server leaves to chance is left out: overlapping exports and mappings, weights, and
accounts that import from each other, which its check for cycles refuses only at times."""

import collections
import json
import random

NAMES = ('A', 'B', 'C', 'D')
HEADS = ('a', 'b', 'c', 'd')
TAILS = ('x', '*', '>', '*.*', 'x.*', '*.>')
PAYLOAD_LIMIT = 300
# `what` is sub, unsub, pub or oversize. `words`: the arguments of SUB or UNSUB, or the subject.
Step = collections.namedtuple('Step', 'what client words reply headers responses',
                              defaults=('', '', ()))
Client = collections.namedtuple('Client', 'account node options')


class Scenario:
    """`in_cluster`: leaves out connection limits, which reach other servers at no fixed time."""

    def __init__(self, seed, attempt, in_cluster):
        self.random = random.Random(f'{seed} {attempt}')
        self.accounts = {name: {'users': [{'user': name, 'password': name}], 'exports': [],
                                'imports': []} for name in NAMES[:self.random.randint(2, 4)]}
        # The patterns in each account that rules mention, which conversations prefer.
        self.patterns = {name: [self.pattern()] for name in self.accounts}
        self.orders = {kind: self.random.sample(list(self.accounts), len(self.accounts))
                       for kind in ('stream', 'service')}
        for name in self.accounts:
            self.add_exports(name)
        for name in self.accounts:
            self.add_imports(name)
            self.add_mappings(name)
            self.add_limits(name, in_cluster)
        self.clients = [self.client(name) for name in self.accounts
                        for _ in range(self.random.randint(1, 3))]
        self.steps = self.conversation()

    def configuration(self):
        accounts = {**self.accounts, 'SYNC': {'users': [{'user': 'sync', 'password': 'sync'}]}}
        return 'accounts {\n' + ''.join(
            f'  {name}: {json.dumps(rules)}\n' for name, rules in accounts.items()) + '}\n'

    def chance(self, percent):
        return self.random.randrange(100) < percent

    def pattern(self, head=None):
        return f'{head or self.random.choice(HEADS)}.{self.random.choice(TAILS)}'

    def narrowed(self, pattern, percent):
        """Replaces each wildcard with that probability."""
        literals = {'*': ('x', 'y', 'x-y', 'A', 'B'), '>': ('x', 'y', 'x.y', 'y.x')}
        return '.'.join(self.random.choice(literals[token])
                        if token in literals and self.chance(percent) else token
                        for token in pattern.split('.'))

    def add_exports(self, name):
        others = [each for each in self.accounts if each != name]
        for kind in ('stream', 'service'):
            for head in self.random.sample(HEADS, self.random.randint(1, 2)):
                rule = {kind: self.pattern(head)}
                if rule[kind].split('.')[1] == '*' and kind == 'service' and self.chance(25):
                    rule['account_token_position'] = 2
                elif self.chance(30):
                    rule['accounts'] = self.random.sample(others, 1)
                if kind == 'service' and self.chance(40):
                    rule['response_type'] = self.random.choice(('stream', 'chunked', 'singleton'))
                self.accounts[name]['exports'].append(rule)
                self.patterns[name].append(rule[kind])

    def add_imports(self, name):
        for exporter, rules in self.accounts.items():
            for export in rules['exports']:
                # A few imports are not authorized, which both servers must refuse.
                is_allowed = name in export.get('accounts', [name]) or self.chance(3)
                order = self.orders['stream' if 'stream' in export else 'service']
                if order.index(exporter) < order.index(name) and is_allowed and self.chance(85):
                    self.add_import(name, exporter, export)

    def add_import(self, name, exporter, export):
        kind = 'stream' if 'stream' in export else 'service'
        subject = export[kind]
        if 'account_token_position' in export:
            subject = subject.replace('*', name, 1)
        local = subject = self.narrowed(subject, 25)
        rule = {kind: {'account': exporter, 'subject': subject}}
        if kind == 'stream' and self.chance(30):
            rule['prefix'] = self.random.choice(HEADS)
            local = f'{rule["prefix"]}.{subject}'
        elif self.chance(60):
            rule['to'], local = self.renamed(subject)
        if kind == 'service' and self.chance(30):
            rule['share'] = True
        self.accounts[name]['imports'].append(rule)
        self.patterns[name] += [local, local]
        self.patterns[exporter].append(subject)

    def renamed(self, subject):
        """A `to` for the subject, and the pattern that it stands for."""
        count = subject.split('.').count('*')
        head = [self.random.choice(HEADS + ('e', 'f'))] + ['y'] * self.random.randint(0, 1)
        rest = ['>'] if subject.endswith('>') else []
        form = self.random.choice(('*', '${}', '{{{{wildcard({})}}}}'))
        wildcards = [form.format(n) for n in self.random.sample(range(1, count + 1), count)]
        return '.'.join(head + wildcards + rest), '.'.join(head + ['*'] * count + rest)

    def add_mappings(self, name):
        mappings = {}
        for head in self.random.sample(HEADS, self.random.choice((0, 0, 1, 2))):
            source = self.pattern(head)
            target = self.destination(source)
            if self.chance(25):
                cluster = self.random.choice(('c', 'elsewhere'))
                target = [{'destination': target, 'weight': 100},
                          {'destination': self.destination(source), 'weight': 100,
                           'cluster': cluster}]
            mappings[source] = target
            self.patterns[name].append(source)
        if mappings:
            self.accounts[name]['mappings'] = mappings

    def destination(self, source):
        functions = ('wildcard({})', 'wildcard({})', 'partition(3,{})', 'split({},-)',
                     'splitfromleft({},1)', 'splitfromright({},1)', 'slicefromleft({},2)',
                     'slicefromright({},2)', 'left({},1)', 'right({},1)')
        count = source.split('.').count('*')
        tokens = ['{{' + self.random.choice(functions).format(n) + '}}'
                  for n in self.random.sample(range(1, count + 1), count)]
        rest = ['>'] if source.endswith('>') else []
        return '.'.join([self.random.choice(HEADS)] + (tokens + rest or ['x']))

    def add_limits(self, name, in_cluster):
        limits = {'max_subscriptions': self.random.randint(3, 6), 'max_payload': PAYLOAD_LIMIT,
                  'max_connections': 2}
        chosen = {key: value for key, value in limits.items() if self.chance(25)}
        if in_cluster:
            chosen.pop('max_connections', None)
        if chosen:
            self.accounts[name]['limits'] = chosen

    def client(self, account):
        has_headers = self.chance(85)
        return Client(account, self.random.randrange(2), {
            'headers': has_headers, 'no_responders': has_headers, 'echo': self.chance(85)})

    def conversation(self):
        steps = [Step('sub', index, f'inbox.{index}.* inbox') for index in range(len(self.clients))]
        plain = []
        for number in range(90):
            index = self.random.randrange(len(self.clients))
            if self.chance(90 if number < 20 else 15):
                steps.append(self.subscription(index, number))
                if len(steps[-1].words.split()) == 2:
                    plain.append((index, number))
            elif plain and self.chance(10):
                index, sid = plain.pop(self.random.randrange(len(plain)))
                steps.append(self.unsubscription(index, sid))
            else:
                steps.append(self.publication(index, number))
        # These come last, because a server removes a closed client's interest at no fixed time.
        return steps + [Step('oversize', index, 'nobody') for index, each in enumerate(self.clients)
                        if 'max_payload' in self.accounts[each.account].get('limits', ())]

    def subject(self, index, percent):
        known = self.patterns[self.clients[index].account]
        return self.narrowed(self.random.choice(known) if self.chance(85) else self.pattern(),
                             percent)

    def subscription(self, index, sid):
        subject = self.subject(index, 15)
        if self.chance(25):
            subject = self.random.choice(('>', subject.split('.')[0] + '.>', '*.*', '*.x.>'))
        queue = self.random.choice(('shared', self.clients[index].account))
        is_member = self.chance(20) and subject != '>'
        return Step('sub', index, f'{subject} {queue} {sid}' if is_member else f'{subject} {sid}')

    def unsubscription(self, index, sid):
        """nats-server counts the messages of each stream import apart from the others."""
        count = self.random.choice(('', '', 1, 3))
        imports = self.accounts[self.clients[index].account]['imports']
        has_streams = any('stream' in each for each in imports)
        return Step('unsub', index, f'{sid} {"" if has_streams else count}')

    def publication(self, index, number):
        headers = ''
        if self.clients[index].options['headers'] and self.chance(30):
            headers = self.random.choice(('K: v\r\n', 'K: v\r\nL: w\r\n'))
        if not self.chance(55):
            return Step('pub', index, self.subject(index, 100), '', headers)
        responses = self.random.choice((['r'], ['r'], ['r', 's'], ['r', '', 's'], []))
        return Step('pub', index, self.subject(index, 100), f'inbox.{index}.{number}', headers,
                    responses)
