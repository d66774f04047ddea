"""Servers with an MQTT port, and what the tests ask their JetStream."""

import base64
import hashlib
import os
import string

from tests.engine import engines
from tests.engine.scripted_engine import frozen_engine
from tests.harness import (WIREBIRD, Server, certificates, expect, folder, free_port,
                           newest, retry, wait_for)
from tests.harness.mqtt import Device, WebDevice
from tests.harness.mqtt5 import Device5

ACCOUNTS = '''authorization { timeout: 60 }
system_account: SYS
accounts {
  A { jetstream: true, users: [{user: a, password: a}, {user: u, password: u, %s}], %s }
  B { jetstream: true, users: [{user: b, password: b}], %s }
  SYS { users: [{user: sys, password: sys}] }
}
'''
SERVER_UNAVAILABLE = 3  # in CONNACK
UNSYNCED = 'sync_interval: "2m"'  # the default of nats-server, for comparisons of speed


def accounts(user='', a='', b=''):
    """The arguments go into the user u of account A, and into the two accounts."""
    return ACCOUNTS % (user, a, b)


class Broker(Server):
    """`more` is top-level text. `mqtt`, `jetstream` and `websocket` go into those blocks, and
    jetstream=None omits that one."""

    keeper, engine = engines.Node.keeper, engines.Node.engine
    state, wait_for_restart = engines.Node.state, engines.Node.wait_for_restart
    engine_stopped = frozen_engine

    def __init__(self, binary=WIREBIRD, more='', mqtt='', jetstream='', websocket='no_tls: true', *,
                 name='n1', store=None, engine=None, flags=(), **how):
        self.store, self.mqtt_port, self.web_port = store or folder(), free_port(), free_port()
        host = how.get('host', '127.0.0.1')
        text = f'server_name: {name}\n' if name else ''
        if 'authorization' not in more:
            text += 'authorization { timeout: 60 }\n'
        text += (f'mqtt {{ listen: "{host}:{self.mqtt_port}"\n{mqtt} }}\n{more}\nwebsocket {{\n'
                 f'listen: "{host}:{self.web_port}", handshake_timeout: "60s"\n{websocket} }}\n')
        if jetstream is not None:
            text += f'jetstream {{ store_dir: "{self.store}"\n{jetstream} }}\n'
            if 'nats-server' not in os.path.basename(binary):
                text += f'jetstream_engine: "{engine or newest()}"\n'
        self.tls = {is_web: certificates.context() if 'tls {' in block else None
                    for is_web, block in ((False, mqtt), (True, websocket))}
        super().__init__(binary, *flags, config=text, **{'workers': 2} | how)

    def dial(self, web=False, **how):
        """Returns a Device that has sent no packet."""
        kind, port = (WebDevice, self.web_port) if web else (Device, self.mqtt_port)
        return kind(self, port, **{'tls': self.tls[web]} | how)

    def device(self, *fields, web=False, **login):
        """Returns a Device that the server has admitted."""
        made = self.dial(web)
        expect(made.login(*fields, **login), 0)
        return made

    def device5(self, *fields, **login):
        made = Device5(self, self.mqtt_port)
        expect(made.login(*fields, **login), 0)
        return made

    def device_soon(self, *fields, **login):
        """For a server whose JetStream may not be reachable yet."""
        def attempt():
            made = self.dial()
            code = made.login(*fields, **login)
            assert code in (0, SERVER_UNAVAILABLE, None), code  # nats-server may just close
            return made if code == 0 else made.close()
        return retry('an MQTT login', attempt, 100, 0.2)

    def connections(self, query=''):
        return self.json_of('/connz?' + query)['connections']

    def reason_for_closing(self, name):
        return wait_for('the closed connection', lambda: [
            each['reason'] for each in self.connections('state=closed')
            if each.get('mqtt_client') == name])[0]

    def wait_for_retained(self, topics, wanted, **login):
        """`wanted` has the bodies by topic. A server learns of retained messages from a consumer,
        which may be later than the acknowledgement."""
        probe = self.device(**login)

        def is_known():
            probe.messages.clear()
            probe.subscribe(topics).unsubscribe(topics)
            return {each.topic: each.body for each in probe.messages if each.retain} == wanted
        wait_for(f'the retained messages {wanted}'[:200], is_known)
        probe.disconnect()


def cluster(binaries, mqtt='', without_storage=()):
    """Returns when each server admits MQTT clients. `without_storage` has indexes."""
    ports = [free_port() for _ in binaries]
    storing = [port for index, port in enumerate(ports) if index not in without_storage]
    urls = ', '.join(f'"nats://127.0.0.1:{port}"' for port in storing)
    servers = [
        Broker(binary, f'cluster {{ name: c, listen: "127.0.0.1:{port}", routes: [{urls}] }}', mqtt,
               '' if port in storing else None, name=f'n{number}', wait='monitoring')
        for number, (binary, port) in enumerate(zip(binaries, ports), 1)]
    for each in servers:
        engines.insist(each.client(), 'STREAM.CREATE.PROBE', name='PROBE', storage='memory',
                       num_replicas=len(storing))
        each.device_soon().disconnect()
    return servers


def hub_and_leaf(more='', mqtt=''):
    """Both servers have the same name, and use the JetStream of the hub."""
    port = free_port()
    hub = Broker(more=f'{more}\nleafnodes {{ listen: "127.0.0.1:{port}" }}', mqtt=mqtt,
                 jetstream='domain: hub')
    return hub, Broker(
        more=f'{more}\nleafnodes {{ remotes: [{{url: "nats://127.0.0.1:{port}"}}] }}',
        mqtt=mqtt + 'js_domain: hub', jetstream=None)


def hash_of(name):
    """What stands for a client ID in the subject of its session and the names of its consumers."""
    digits = string.digits + string.ascii_uppercase + string.ascii_lowercase
    return ''.join(digits[byte % 62] for byte in hashlib.sha256(name.encode()).digest()[:8])


def consumers(client, name=None, stream='$MQTT_msgs', **how):
    """Those of one client ID, or all."""
    found = engines.call(client, 'CONSUMER.LIST.' + stream, **how)['consumers']
    return [each for each in found if name is None or hash_of(name) in each['name']]


def wait_until_offline(client, name, **how):
    """Before this, JetStream may send to the old connection, and then waits for ack_wait."""
    wait_for(f'the consumers of {name} to be idle', lambda: not any(
        each.get('push_bound') for each in consumers(client, name, **how)))


def wait_until_acknowledged(client, name=None):
    wait_for('all acknowledgements', lambda: not any(
        each['num_pending'] or each['num_ack_pending']
        for stream in ('$MQTT_msgs', '$MQTT_out') for each in consumers(client, name, stream)))


def api_calls(server):
    """The calls to JetStream so far, apart from those of this function."""
    server.own_calls = getattr(server, 'own_calls', 0) + 1
    total = engines.call(client := server.client(), 'INFO')['api']['total']
    client.close()
    return total - server.own_calls


def count_of(client, stream):
    return engines.call(client, 'STREAM.INFO.' + stream)['state']['messages']


def stored(client, stream, subject):
    """Returns the headers by name and the body of the last message on that subject."""
    found = engines.call(client, 'STREAM.MSG.GET.' + stream, last_by_subj=subject)['message']
    headers, body = (base64.b64decode(found.get(key, '')).decode() for key in ('hdrs', 'data'))
    return dict(line.split(':', 1) for line in headers.split('\r\n') if ':' in line), body


def exchange(publisher, subscriber, body='x'):
    """Sends one message at each QoS. The subscriber's server need not be the publisher's."""
    subscriber.subscribe('exchange/+', qos=2)
    for qos in 2, 1, 0:
        publisher.publish(f'exchange/{qos}', body, qos)
        assert subscriber.take()[:4] == (f'exchange/{qos}', body, qos, False)
    subscriber.finish_exchanges().unsubscribe('exchange/+')
