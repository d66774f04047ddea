"""MQTT clients: Mosquitto's command-line tools, and plain sockets."""

import contextlib
import re
import shutil
import socket
import subprocess
import time

from tests import harness as server
from tests.harness import nodes


def port_of(node):
    return re.search(r'Listening for MQTT clients on \w+://\S+:(\d+)', node.read_log())[1]


def command(program, node, flags):
    if not shutil.which(program):
        raise server.Skipped('important: install mosquitto-clients')
    return [program, '-h', getattr(node, 'host', '127.0.0.1'), '-p', port_of(node), '-V', '311',
            *flags]


def publish(node, topic, payload, *flags):
    """Publishes at QoS 1. Returns whether the server has acknowledged it."""
    return subprocess.run(command('mosquitto_pub', node, ['-q', '1', '-t', topic, '-s', *flags]),
                          input=payload.encode(), capture_output=True, check=False,
                          timeout=2 * server.PATIENCE).returncode == 0


def prepare(node, *flags, topic='probe'):
    """An account's first MQTT client waits for several new streams, and is refused after 4 s."""
    server.wait_for('MQTT', lambda: publish(node, topic, 'x', *flags), 2 * server.PATIENCE)


def packet(header, *strings, front=b'', back=b''):
    body = front + b''.join(len(each).to_bytes(2, 'big') + each.encode() for each in strings) + back
    length = [len(body)] if len(body) < 128 else [len(body) & 127 | 128, len(body) >> 7]
    return bytes([header, *length]) + body


def send_at_once(node, name, password, *payloads):
    """Sends CONNECT and messages without waiting. Returns the socket and the code of CONNACK,
    which is None if the server has closed the connection without one."""
    client = nodes.cleanup.enter_context(
        socket.create_connection(('127.0.0.1', int(port_of(node))), server.PATIENCE))
    with contextlib.suppress(ConnectionError, IndexError), client.makefile('rb') as answer:
        client.sendall(packet(0x10, '', name, password, front=b'\0\4MQTT\4\xc2\0\0') +
                       b''.join(packet(0x30, 'data', back=each.encode()) for each in payloads))
        return client, answer.read(4)[3]
    return client, None


def log_in_soon(node, name):
    """Returns the socket. The engine may be busy, or still count a client that has left."""
    def attempt():
        client, code = send_at_once(node, name, name)
        return client if code == 0 else client.close()
    return server.retry('an MQTT login', attempt, 300, 0.1)


def assert_rate_is_20(node, listener, *flags):
    """Sends 30 messages at QoS 0 and disconnects. All must arrive, at no more than 20 a second."""
    listener.subscribe('data')
    prepare(node, *flags)
    server.wait_for('the interest', lambda: publish(node, 'data', 'ready', *flags) and
                    listener.flush().messages)
    began = time.monotonic()
    subprocess.run(
        command('mosquitto_pub', node, ['-t', 'data', '-m', 'x', '--repeat', '30', *flags]),
        check=True, timeout=2 * server.PATIENCE)
    for _ in range(30):
        listener.take(lambda message: message.body == 'x')
    assert time.monotonic() - began > 1.2


def receive(node, topic, *flags):
    """Returns the output of a subscriber at QoS 1; `flags` say when it ends."""
    return subprocess.run(command('mosquitto_sub', node, ['-q', '1', '-t', topic, *flags]),
                          capture_output=True, text=True, check=False,
                          timeout=2 * server.PATIENCE)


def subscriber(node, topic, *flags):
    """Returns a process that has subscribed."""
    child = subprocess.Popen(
        ['stdbuf', '-oL', *command('mosquitto_sub', node, ['-d', '-t', topic, '-W', '60', *flags])],
        stdout=subprocess.PIPE, text=True)
    nodes.cleanup.enter_context(child)
    nodes.cleanup.callback(child.kill)
    assert any(line.startswith('Subscribed') for line in child.stdout)
    return child
