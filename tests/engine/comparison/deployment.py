"""One server or three, of Wirebird or nats-server, with the same accounts.

The account `a` has JetStream and mappings, and `b` imports from it. Each generation of the
configuration changes a mapping and a limit, and adds an account with JetStream."""

import collections
import functools
import json

from tests.engine import engines
from tests.harness import WIREBIRD, Server, cluster, folder, minting, newest, repeat, wait_for

# A request with this body only waits for a state. It may be repeated, and is not compared.
PROBE = '{  }'
SERVICES = {'$JS.API.>': 'a.API.>', '$JS.ACK.>': '$JS.ACK.>', 'in.>': 'in.>'}


def mappings(generation):
    return {'old.*': f'in.{{{{wildcard(1)}}}}.mapped{generation}', 'copy.>': 'wrong.copy.>',
            'push.>': 'wrong.push.>', 'generation': f'generation.{generation}'}


class Plain:
    users = 'a'

    def config(self, generation):
        return f'mappings: {json.dumps(mappings(generation))}'

    def login(self, server, user):
        return server.client(name=user)

    def change(self, server, generation):
        assert server.reload_with(self.config(generation - 1), self.config(generation))


class Accounts(Plain):
    users = 'ab'

    def config(self, generation):
        accounts = {f'late{number}': {'jetstream': True} for number in range(generation + 1)}
        accounts['a'] = {
            'jetstream': {'max_streams': 100 + generation}, 'mappings': mappings(generation),
            'exports': [{'stream': 'copy.>'}] + [
                {'service': each, 'response_type': 'stream'} for each in SERVICES]}
        accounts['b'] = {'imports': [{'stream': {'account': 'a', 'subject': 'copy.>'}}] + [
            {'service': {'account': 'a', 'subject': each}, 'to': local}
            for each, local in SERVICES.items()]}
        for name, fields in accounts.items():
            fields['users'] = [{'user': name, 'password': name}]
        return f'accounts: {json.dumps(accounts, indent=1)}'

    def login(self, server, user):
        return server.client(user, name=user)


class Operator:
    users = 'ab'

    def __init__(self):
        self.key, self.user = minting.Key('O'), minting.Key('U')
        self.accounts = collections.defaultdict(lambda: minting.Key('A'))
        self.user_token = functools.cache(lambda name: minting.user(self.user, self.accounts[name]))

    def token(self, name, generation):
        claims = {}
        if name == 'b':
            exporter = {'account': self.accounts['a'].public}
            claims['imports'] = [exporter | {'type': 'stream', 'subject': 'copy.>'}] + [
                exporter | {'type': 'service', 'subject': each, 'local_subject': local}
                for each, local in SERVICES.items()]
        elif name != 'sys':
            claims['limits'] = {'mem_storage': -1, 'disk_storage': -1, 'consumer': -1,
                                'streams': 100 + generation, 'max_ack_pending': -1}
        if name == 'a':
            claims['mappings'] = {source: [{'subject': target, 'weight': 100}]
                                  for source, target in mappings(generation).items()}
            claims['exports'] = [{'type': 'stream', 'subject': 'copy.>'}] + [
                {'type': 'service', 'subject': each, 'response_type': 'Stream'}
                for each in SERVICES]
        top = {'iat': 10 ** 9 + generation, 'jti': f'{name}{generation}'}
        return minting.account(self.accounts[name], self.key, name, top, **claims)

    def config(self, generation):
        tokens = {self.accounts[name].public: self.token(name, generation)
                  for name in ('sys', 'a', 'b')}
        return (f'operator: "{minting.operator(self.key)}"\n'
                f'system_account: "{self.accounts["sys"].public}"\n'
                f'resolver {{ type: full, dir: "{folder()}" }}\n'
                f'resolver_preload: {json.dumps(tokens)}')

    def login(self, server, user):
        return server.client(key=self.user, jwt=self.user_token(user), name=user)

    def change(self, server, generation):
        admin = self.login(server, 'sys')
        for name in 'a', f'late{generation}':
            inbox = admin.send_request('$SYS.REQ.CLAIMS.UPDATE', self.token(name, generation))
            while (answer := admin.take(inbox).json)['server']['id'] != admin.info['server_id']:
                pass
            assert 'error' not in answer, answer
        admin.close()


class Deployment:
    def __init__(self, binary, size, tenancy):
        def config(_=0):
            store = folder()
            if binary != WIREBIRD and isinstance(tenancy, Operator):
                engines.load_at_start(store, *(tenancy.accounts[each].public for each in 'ab'))
            engine = f'jetstream_engine: "{newest()}"\n' if binary == WIREBIRD else ''
            return (f'{engine}jetstream {{ store_dir: "{store}" }}\n'
                    f'authorization {{ timeout: 60 }}\n{tenancy.config(0)}\n')

        self.tenancy, self.size, self.generation = tenancy, size, 0
        self.servers = (cluster(size * [binary], config, workers=2) if size > 1
                        else [Server(binary, config=config(), workers=2)])
        self.probes = [tenancy.login(each, 'a').subscribe('generation.*') for each in self.servers]
        engines.insist(self.probes[0], 'STREAM.CREATE.PROBE', name='PROBE', storage='memory',
                       num_replicas=size)
        self.wait_for_answer('$JS.API.STREAM.INFO.PROBE',
                             lambda each: each.body and 'error' not in each.json)
        engines.wait_for_response_paths(self.servers)

    def login(self, user, place):
        return self.tenancy.login(self.servers[place], user)

    def wait_for_answer(self, subject, is_wanted, body=PROBE, headers='', despite=()):
        """Returns when each server gives that answer: interest takes time to spread."""
        for each in self.probes:
            repeat(each, subject, is_wanted, body, headers, despite=despite)
            each.messages.clear()

    def state_of(self, subject):
        answer = repeat(self.probes[0], '$JS.API.' + subject,
                        lambda each: each.body and 'error' not in each.json, PROBE)
        self.probes[0].messages.clear()
        return answer.json

    def change(self):
        self.generation += 1
        for each in self.servers:
            self.tenancy.change(each, self.generation)
        for place, probe in enumerate(self.probes):
            def is_mapped(client=probe, body=str(place)):
                client.publish('generation', body)
                return client.take(lambda each: each.body == body).subject.endswith(
                    f'.{self.generation}')
            wait_for('the new mappings', is_mapped)
        if 'b' in self.tenancy.users:
            self.wait_for_answer('$JS.API.INFO',
                                 lambda each: f'"max_streams":{100 + self.generation}' in each.body)
