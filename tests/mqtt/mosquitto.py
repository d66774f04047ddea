"""Mosquitto's broker and command-line clients."""

import contextlib
import os
import re
import shutil
import subprocess

from tests import harness as server
from tests.harness import nodes
from tests.harness.mqtt import Device


class Mosquitto:
    """The broker. `more` is appended to its configuration."""

    def __init__(self, more=''):
        program = shutil.which('mosquitto', path=os.environ['PATH'] + ':/usr/sbin')
        if not program:
            raise server.Skipped('important: install mosquitto')
        self.mqtt_port, config = server.free_port(), server.folder() / 'mosquitto.conf'
        config.write_text(f'listener {self.mqtt_port} 127.0.0.1\nallow_anonymous true\n'
                          f'set_tcp_nodelay true\nlog_dest none\n{more}\n')
        self.child = server.cleanup.enter_context(subprocess.Popen([program, '-c', config]))
        server.cleanup.callback(self.child.kill)
        server.wait_for('Mosquitto', self.is_listening)

    def is_listening(self):
        with contextlib.suppress(ConnectionRefusedError):
            self.dial().close()
            return True
        return False

    def dial(self):
        return Device(self.mqtt_port)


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
    """An account's first MQTT client waits for several new streams, and may time out."""
    server.wait_for('MQTT', lambda: publish(node, topic, 'x', *flags), 2 * server.PATIENCE)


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
