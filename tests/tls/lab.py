"""The harness as it is set up for the tests of TLS."""

import http.client
import re
import ssl
import subprocess

from tests import harness as server
from tests.harness import expect
from tests.harness.certificates import (TAP_ADDRESS, block, context as terms, files, openssl, pair,
                                        path_of, pin, scratch)

__all__ = ['TAP_ADDRESS', 'block', 'expect', 'files', 'openssl', 'pair', 'path_of', 'pin',
           'scratch', 'terms']  # the tests use these through this module


def ours():
    return server.WIREBIRD


def oracle():
    return server.programs.oldest()


def newer_oracle():
    """The oldest of the newer nats-servers: Debian 13's, which does not change."""
    found = sorted(server.programs.PEERS.glob('nats-server-*'))
    if not found:
        raise server.Skipped('important: no newer nats-server: run tools/setup peers')
    return str(found[0])


def newest_oracle():
    """A nats-server from 2.12 on; None where tools/setup could not fetch one."""
    found = server.programs.PEERS.glob('nats-server-2.*')
    return next((str(each) for each in found if int(each.name.split('.')[1]) >= 12), None)


class Client(server.Connection):
    """Connects, and then does only what it is told."""

    def server_name(self):
        return self.socket.getpeercert()['subject'][0][0][1]


class Server(server.Server):
    """wirebird or nats-server with a configuration, for `with`. It must end cleanly."""

    def __init__(self, binary, text, *flags, tap=False, pages='-m'):
        if tap and not server.is_privileged():
            raise server.Skipped('important: a TAP device needs root')
        port, http_port = server.free_port(), server.free_port()
        host, self.pages = TAP_ADDRESS if tap else '127.0.0.1', pages
        where = ['--nic', 'tap:wbtls', '--ip', host + '/24', '--no-huge'] if tap else ['-a', host]
        super().__init__(binary, '-D', *where, '-p', str(port), *flags,
                         *([pages, str(http_port)] if pages else []), config=text, wait='ready',
                         listen=False, host=host, port=port, http_port=http_port)
        for words in ('address add 10.222.0.1/24 dev wbtls', 'link set wbtls up') * tap:
            subprocess.run(['ip', *words.split()], check=True)

    logs = server.Server.wait_for_line
    page = server.Server.json_of

    def client(self, by=None, **options):
        return Client(self).greeted().secured(by).logged_in(**options)

    def monitoring_connection(self):
        if self.pages != '-ms':
            return super().monitoring_connection()
        return http.client.HTTPSConnection(self.host, self.http_port, timeout=server.PATIENCE,
                                           context=terms())

    def row(self, client, state='open'):
        """What /connz says of the client, as soon as it does."""
        target = f'/connz?auth=1&state={state}&cid={client.info["client_id"]}'
        return server.wait_for(target, lambda: self.page(target)['connections'])[0]

    def reason(self, client):
        return self.row(client, 'closed')['reason']

    def count(self, name):
        lines = re.findall(rf'^wirebird_{name}_total\S* (\d+)', self.text_of('/metrics'), re.M)
        assert lines, name
        return sum(map(int, lines))

    def counts(self, name, number):
        server.wait_for(f'{name} to be {number}', lambda: self.count(name) == number)


def is_refused(attempt, *arguments, **options):
    """Whether the server closes the connection; one that is silent fails the test."""
    try:
        attempt(*arguments, **options)
    except (ssl.SSLError, ConnectionError, server.Failure):
        return True
    return False


def about_tls(fields):
    """Without `tls_cert_not_after`, which nats-server 2.9.10 lacks."""
    return {key: value for key, value in fields.items()
            if key.startswith(('tls', 'auth_')) and key != 'tls_cert_not_after'}
