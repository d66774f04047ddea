"""Seeded configuration files, valid and invalid, for every option and alias of docs/options.md."""

import collections
import json
import pathlib
import random
import re

from tests.harness import certificates, minting, newest

MANUAL = pathlib.Path(__file__).parents[2] / 'docs/options.md'
Row = collections.namedtuple('Row', 'section names flags type inner')
KEYS = {'Account': 'A', 'Mapping Destination': 'from'}  # blocks that stand under a free key
ODD_VALUES = [True, False, 0, -1, -7, 3, 70000, 2 ** 40, 1.5, '', 'word', 'a b', '0s', '-5s', '5x',
              '150%', 'a.*', [], [''], [1], ['a', 2, 'a..b'], [{}], [{'odd': 1}], {}, {'odd': 1}]
ADDRESS = '127.0.0.1:7001'


def read_manual(manual=MANUAL):
    """Returns the rows by section, and the block of each section that is not nested."""
    rows, blocks = collections.defaultdict(list), {}
    for line in manual.read_text().splitlines():
        if line.startswith('#'):
            level, section = line.split(' ', 1)
            if level == '##':
                blocks[section] = ''
        elif line.startswith('In the block'):
            blocks[section] = line.split('`')[1]
        elif re.match(r'\| [` ]', line):
            text = re.sub(r'\[([\w ]+)\]\(#[\w-]+\)', r'\1', line)
            cells = [each.strip().replace('`', '') for each in text.split('|')[1:]]
            flags = cells.pop(1).split() if section in blocks else []
            inner = re.search(r'; see ([A-Z].*)', cells[1])
            row = Row(section, cells[0].split(), flags, cells[1], inner and inner[1])
            rows[section].append(row)
    return rows, blocks


def valid_values():
    """By `SECTION/NAME` or by name, for the options whose type does not say enough."""
    operator, account, user = (minting.Key(role) for role in 'OAU')
    certificate, key = certificates.pair('server')
    urls = [f'nats://{ADDRESS}', 'nats://u:p@127.0.0.1:7002']
    grouped = {
        'cert_file,-tlscert': [certificate], 'key_file,-tlskey': [key],
        'ca_file,-tlscacert': [certificates.pair('ca')[0]], 'cert_store': [False],
        'pinned_certs': [['aB' * 32]], 'TLS/min_version': ['1.2', '1.3'],
        'cipher_suites': [['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256']],
        'curve_preferences': [['X25519']], 'handshake_first': [True, 'auto', '1s'],
        'host,Discovery Options/advertise,virtual_ip,Dataplane Options/gateway': ['127.0.0.1'],
        'advertise,cluster_advertise,client_advertise,dns,dns_server': [ADDRESS],
        'routes': [urls], 'urls': [urls, *urls], '-cluster,-cluster_listen': urls,
        'url,etcd,consul,allowed_origins,cors_origins': [f'http://{ADDRESS}'],
        'OCSP Stapling/urls': [[f'http://{ADDRESS}', f'https://{ADDRESS}']],
        'remote_syslog': [f'udp://{ADDRESS}'], 'nic': ['tap:unused0'], 'ip': ['127.0.0.2/8'],
        'operator': [minting.operator(operator)],
        'Operator Mode Options/trusted': [operator.public],
        'issuer,Account/nkey,resolver_pinned_accounts,Trusted Proxy/key': [account.public],
        'resolver_preload': [{account.public: minting.account(account, operator)}],
        'default_sentinel': [minting.user(user, account, bearer_token=True)],
        'nkey': [user.public], 'Leaf Remote/nkey': [user.seed], 'xkey': [minting.Key('X').public],
        'Resolver/type': ['full', 'cache'], 'jetstream_engine': [str(newest())],
        'reported_version,min_version': ['2.10.1'], 'workers,cores': [1],
        'Unix Socket Options/mode': ['0600'], 'Compression/mode': ['auto', 'best', True],
        'ring_size,max_pending,Service Options/max_memory': [2 ** 23],
        'lame_duck_duration': ['40s'], 'rtt_thresholds': [['5ms', '1s']],
        'account,system_account': ['B'], 'Export/accounts,allowed_accounts': [['B']],
        'account_token_position': [2], 'Export/stream,Export/service': ['e.*'],
        'extension_hint': ['no_extend'], 'allowed_connection_types': ['mqtt', ['STANDARD', 'MQTT']],
        'feature_flags': [{'js_ack_fc_v2': True}], 'JetStream/limits': [{'max_ack_pending': 5}],
    }
    return {name: values for names, values in grouped.items() for name in names.split(',')}


def merged(one, other):
    if isinstance(one, dict) and isinstance(other, dict):
        return one | {key: merged(one.get(key), value) for key, value in other.items()}
    if isinstance(one, list) and isinstance(other, list) and one and other:
        return [merged(one[0], other[0]), *one[1:], *other[1:]]
    return other


def text_of(value):
    if isinstance(value, dict):
        return '{\n' + ''.join(f'{key}: {text_of(each)}\n' for key, each in value.items()) + '}'
    if isinstance(value, list):
        return '[' + ', '.join(map(text_of, value)) + ']'
    return value if str(value).startswith('$') else json.dumps(value)


def file_of(tree):
    return text_of(tree)[2:-1]


class Generator:
    """A file is a tree of dicts and lists. A path is a row behind the rows that enclose it."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.rows, self.blocks = read_manual()
        self.values = valid_values()
        self.paths = [path for section in self.blocks for path in self.paths_in(section)]
        first = {name: values[0] for name, values in self.values.items()}
        pair = {name: first[name] for name in ('cert_file', 'key_file')}
        login, source = {'user': 'u', 'password': 'p'}, {'account': 'B', 'subject': 'u'}
        # The fields that make a block valid. The first entry of several is the usual one.
        self.required = {
            'TLS': [pair | {'verify': True}, {}], 'Certificate': [pair], 'User': [login, {}],
            'Authorization': [login, {}], 'Leaf Authorization': [login, {}],
            'Auth Callout': [{'issuer': first['issuer'], 'auth_users': ['u']}],
            'Export': [{'service': 'e.*'}, {}], 'Import': [{'stream': source}, {}],
            'Import Source': [source], 'Latency': [{'subject': 'l'}],
            'Message Trace': [{'dest': 't'}], 'Slow Consumer': [{'policy': 'keep_last'}],
            'Mapping Destination': [{'destination': 'to', 'weight': 50}],
            'Trusted Proxy': [{'key': first['issuer']}], 'Compression': [{'mode': 'auto'}],
            'Resolver': [{'type': 'full', 'dir': 'd', 'allow_delete': True},
                         {'type': 'cache', 'dir': 'd'}],
            'MQTT': [{'port': 7010}], 'Remote Gateway': [{'name': 'far', 'urls': first['urls']}],
            'Leaf Remote': [{'urls': first['urls']}],
            'Leaf Proxy': [{'url': first['url'], 'username': 'u', 'password': 'p'},
                           {'url': first['url']}],
            'Cluster Options': [{'name': 'u', 'port': 7011}],
            # Without a port, these two blocks are accepted in spite of their errors.
            'Gateway Options': [{'name': 'u', 'port': 7012}, {}],
            'Leaf Node Options': [{'port': 7013}, {}],
            'WebSocket Options': [{'port': 7014, 'no_tls': True}],
            'Service Options': [{'catalogue': True}], 'Unix Socket Options': [{'path': 'socket'}],
            'Dataplane Options': [{}, {'nic': first['nic'], 'ip': first['ip']}],
            'Discovery Options': [{'dns': ADDRESS, 'etcd_cert_file': 'c', 'consul_cert_file': 'c'},
                                  {}],
            'Control Options': [{'http': 7015},
                                {'http': 7015, 'control': 'external', 'control_link': 'link'}],
        }
        operator = {'operator': first['operator'], 'resolver': 'MEMORY'}
        # What else a file needs if this expression matches its path.
        self.surroundings = {
            r'jetstream|mqtt|feature': {'jetstream': True, 'server_name': 'u',
                                        'jetstream_engine': first['jetstream_engine']},
            r'/(system_|allowed_)?accounts? ': {'accounts': {'B': {'exports': [{'stream': 'u'},
                                                                   {'service': 'u'}]}}},
            r'no_auth_user|Socket Options/user': {'authorization': {'users': [login]}},
            r'proxy_protocol': {'proxy_protocol_trusted': ['127.0.0.9']}, r'/https': {'tls': pair},
            r'Discovery': {'cluster': self.required['Cluster Options'][0]},
            r'/resolver|sentinel|jwt_cookie': operator, r'Mode Options': {'resolver': 'MEMORY'},
            r'/resolver ': {'system_account': first['issuer']},
        }

    def paths_in(self, section, outer=()):
        for row in self.rows[section]:
            if row.names:
                yield (*outer, row)
            if row.inner:
                yield from self.paths_in(row.inner, (*outer, row))

    def block(self, section, fields, replaced=()):
        choices = self.required.get(section, [{}])
        required = self.random.choice([choices[0], *choices])
        return {key: each for key, each in required.items() if key not in replaced} | fields

    @staticmethod
    def value_with(row, block):
        if row.inner in KEYS:
            return {KEYS[row.inner]: block}
        return [block] if row.type.startswith('list') else block

    def valid_value(self, row):
        name = (row.names + row.flags)[0]
        if known := self.values.get(f'{row.section}/{name}') or self.values.get(name):
            return self.random.choice(known)
        if row.inner:
            return self.value_with(row, self.block(row.inner, {}))
        for pattern, values in (
                ('^block', [{'B': 'b'}]), ('boolean', [True, True, False]),
                ('LENGTH', [['127.0.0.0/8']]), (':port', [ADDRESS]), ('^port', [7003]),
                ('seconds', [4, '3500ms']), ('duration', ['4s', '3500ms']),
                ('^(number|bytes|size|percentage|1 to)', [5, 60]), ('^list', [['u', 'v']]),
                ('^(subject|name|text or n)', ['u']),
                (r'^[\w, ]+ or \w+$', re.split(', | or ', row.type))):
            if re.search(pattern, row.type):
                return self.random.choice(values)
        return 'u'

    def tree(self, path, value, name=None):
        """A file in which the option at `path` has this value."""
        for row in reversed(path):
            if row is not path[-1]:
                value, name = self.value_with(row, value), None
            value = self.block(row.section, {name or row.names[0]: value}, row.names)
        if block := self.blocks[path[0].section]:
            value = {block: value}
        words = ''.join(f'{row.section}/{row.names[0]} ' for row in path)
        for pattern, more in self.surroundings.items():
            if re.search(pattern, words):
                value = merged(more, value)
        return value

    def mixture(self, paths, count, odd_share=0.0):
        """Several options, mostly neighbours, so that they meet in one block."""
        tree, centre = {}, self.random.randrange(len(paths))
        for _ in range(count):
            near = paths[max(0, centre - 20):centre + 20]
            path = self.random.choice(near if self.random.random() < 0.8 else paths)
            is_odd = self.random.random() < odd_share
            value = self.random.choice(ODD_VALUES) if is_odd else self.valid_value(path[-1])
            tree = merged(tree, self.tree(path, value))
        return tree

    def disturbed(self, value):
        """Shuffles fields, and drops some, changes their case or uses them as variables."""
        if isinstance(value, list):
            return [self.disturbed(each) for each in value * self.random.choice([1, 1, 1, 2])]
        if not isinstance(value, dict):
            return value
        made = {}
        for key in self.random.sample(list(value), len(value)):
            chance = self.random.random()
            if chance > 0.02:
                made[{'leafnodes': 'leaf', 'websocket': 'ws'}.get(key, key.upper())
                     if chance < 0.1 else key] = self.disturbed(value[key])
            if chance > 0.96 and key.islower():
                made[key.upper()] = f'${key}'
        return made
