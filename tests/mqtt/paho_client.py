"""Debian's python3-paho-mqtt with MQTT 5 against a server: paho_client.py CA_FILE URL..."""

import queue
import sys
import urllib.parse

from paho.mqtt import client as paho
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties


def check(ca, url):
    events = queue.Queue()
    client = paho.Client(protocol=paho.MQTTv5,
                         transport='websockets' if url.scheme.startswith('ws') else 'tcp')
    if url.scheme in ('mqtts', 'wss'):
        client.tls_set(ca)
    client.username_pw_set('a', 'a')
    client.on_connect = client.on_subscribe = client.on_message = lambda *each: events.put(each[-1])
    client.connect(url.hostname, url.port)
    client.loop_start()
    name = events.get().AssignedClientIdentifier
    client.subscribe(name, 2)
    events.get()
    sent = Properties(PacketTypes.PUBLISH)
    sent.UserProperty, sent.ResponseTopic, sent.CorrelationData = ('k', 'v'), name, b'\0'
    for qos in range(3):
        client.publish(name, 'x', qos, properties=sent)
        message = events.get()
        assert (message.payload, message.qos, message.properties.pack()) == (b'x', qos, sent.pack())
    client.disconnect()


if __name__ == '__main__':
    for address in sys.argv[2:]:
        check(sys.argv[1], urllib.parse.urlparse(address))
    print('passed')
