#!/usr/bin/env python3
"""All system messages describe their server as the reply to SERVER.PING does."""

from tests.harness import Client, Server, expect, folder, main, minting, newest, on_both, wait_for
from tests.harness.programs import WIREBIRD


class Site:
    """A server in operator mode, with a full resolver and an account that uses auth callout."""

    def __init__(self, binary, has_jetstream):
        operator, system, self.account = minting.Key('O'), minting.Key('A'), minting.Key('A')
        service_key = minting.Key('U')
        token = minting.account(self.account, operator,
                                authorization={'auth_users': [service_key.public]})
        config = f'''
            server_name: one, server_tags: [east, ssd], server_metadata {{ rack: r7 }}
            operator: {minting.operator(operator, system_account=system.public)}
            resolver {{ type: full, dir: "{folder()}" }}
            resolver_preload {{
                {system.public}: {minting.account(system, operator)}
                {self.account.public}: {token}
            }}
            authorization {{ timeout: 30 }}
        '''
        if has_jetstream:
            config += f'jetstream {{ store_dir: "{folder()}", domain: hub }}\n'
            config += f'jetstream_engine: "{newest()}"\n' if binary == WIREBIRD else ''
        self.server = Server(binary, config=config, workers=2)
        self.admin = self.server.client(**login(minting.Key('U'), system))
        self.service = self.server.client(**login(service_key, self.account))
        for subject in 'traces', '$SYS.REQ.USER.AUTH', '$SYS.ACCOUNT.CLIENT.AUTH.ERR':
            self.service.subscribe(subject)

    def trace(self):
        self.service.publish('news', headers={'Nats-Trace-Dest': 'traces'})
        return self.service.event('traces')

    def callout_event(self):
        Client(self.server, wait=False, **login(minting.Key('U'), self.account))
        request = self.service.take('$SYS.REQ.USER.AUTH')
        asked = minting.claims_of(request.body)['nats']
        self.service.publish(request.reply, minting.response(
            asked['user_nkey'], asked['server_id']['id'], self.account, error='unknown user'))
        return self.service.event('$SYS.ACCOUNT.CLIENT.AUTH.ERR')

    def ping(self):
        return sender(wait_for('the system service', lambda: self.admin.ask('SERVER.PING')))

    def expect_agreement(self, **wanted):
        ping = self.ping()
        expect({key: ping.get(key) for key in wanted}, wanted)
        messages = {'user': self.service.ask('USER.INFO'), 'trace': self.trace(),
                    'callout': self.callout_event(), 'claims': self.admin.ask('CLAIMS.LIST')}
        expect({kind: sender(each) for kind, each in messages.items() if sender(each) != ping}, {})


def login(key, account):
    return {'key': key, 'jwt': minting.user(key, account)}


def sender(message):
    """The object `server`, without the members that differ between messages."""
    server = dict(message['server'])
    del server['time'], server['seq']
    return server


@on_both
def test_all_messages_show_jetstream_and_the_tags(binary):
    Site(binary, has_jetstream=True).expect_agreement(
        name='one', host='127.0.0.1', jetstream=True, domain='hub', tags=['east', 'ssd'],
        metadata={'rack': 'r7'})


@on_both
def test_all_messages_show_the_tags_of_a_reload(binary):
    site = Site(binary, has_jetstream=False)
    site.expect_agreement(jetstream=False, flags=0, domain=None, tags=['east', 'ssd'])
    assert site.server.reload_with('[east, ssd]', '[west]')
    wait_for('the new tags', lambda: site.ping()['tags'] == ['west'])
    site.expect_agreement(tags=['west'])


if __name__ == '__main__':
    main(globals())
