"""Hosts on one bridge, the programs that run on them, and what the terminal shows of that."""

import os
import pathlib
import re
import shlex
import socket
import subprocess
import sys
import time
from contextlib import closing

from lab import web
from lab.browser import Browser

PATIENCE = 60  # seconds; for a machine that is busy with other work
SCRATCH = pathlib.Path('/run/lab')  # in a file system of the lab's own


def wait_for(what, condition):
    """Asks until condition() returns something true, and returns that."""
    end = time.monotonic() + PATIENCE
    while True:
        try:
            if found := condition():
                return found
        except web.FAILURES as wrong:
            found = wrong
        assert time.monotonic() < end, f'waited in vain for {what}: {found!r}'
        time.sleep(0.1)


def shell(*lines):
    subprocess.run(['sh', '-ec', '\n'.join(lines)], check=True, stdout=subprocess.DEVNULL)


def lines_of(file, pattern):
    """Those that match, without indentation."""
    lines = pathlib.Path(file).read_text(errors='replace').splitlines()
    return [each.strip() for each in lines if re.search(pattern, each)]


class Host:
    """A network namespace with one card, eth0, at 10.99.0.NUMBER."""

    def __init__(self, lab, name, number):
        self.lab, self.name, self.address = lab, name, f'10.99.0.{number}'
        self.log = SCRATCH / f'{name}.log'  # of all its programs
        self.node = None
        shell(f'ip netns add {name}',
              f'ip link add to{number} type veth peer name eth0 netns {name}',
              f'ip link set to{number} master lab up',
              f'ethtool -K to{number} tx off',  # a stack on AF_XDP needs whole checksums
              f'ip -n {name} address add {self.address}/24 dev eth0',
              f'ip -n {name} link set eth0 up',
              f'ip -n {name} link set lo up')

    def words(self, command):
        return ['nsenter', f'--net=/run/netns/{self.name}', *shlex.split(command)]

    def start(self, command, shown=True):
        """Starts a program in the background."""
        if shown:
            self.lab.show(f'{self.name}$ {command} &')
        with self.log.open('a') as log:
            return subprocess.Popen(self.words(command), stdin=subprocess.DEVNULL, stdout=log,
                                    stderr=log)

    def run(self, command, until=lambda output: True):
        """Repeats a command until it succeeds with an output that fits; shows and returns that."""
        def attempt():
            with self.log.open('a') as log:
                done = subprocess.run(self.words(command), stdout=subprocess.PIPE, stderr=log,
                                      text=True, timeout=PATIENCE, check=False)
            return done.returncode == 0 and until(done.stdout) and done
        self.lab.show(f'{self.name}$ {command}')
        output = wait_for(command, attempt).stdout
        self.lab.show(*output.splitlines())
        return output

    def start_node(self, flags, shown=True, program='wirebird', health='/healthz'):
        """Starts a server with the host's name and monitoring, and waits until it is healthy."""
        if shown:
            self.lab.show(f'{self.name}$ {program} {flags} &')
        if program == 'wirebird' and not self.lab.uses_sockets:
            flags += f' --nic af_xdp:eth0 --ip {self.address}/24'
        self.node = self.start(f'{program} -n {self.name} -m 8222 {flags}', shown=False)

        def is_healthy():
            assert self.node.poll() is None, f'{self.name} has ended'
            return self.page(health)
        wait_for(self.name, is_healthy)

    def stop_node(self, signal):
        self.node.send_signal(signal)
        self.node.wait(PATIENCE)

    def page(self, target):
        """A monitoring page."""
        return web.get_json(f'http://{self.address}:8222{target}')

    def instances(self, service):
        """Those that this host's node has in its catalogue."""
        found = self.page('/servicez?name=' + service)['services']
        return found[0]['instances'] if found else []

    def wait_for_port(self, port):
        def connects():
            with socket.create_connection((self.address, port), 1):
                return True
        wait_for(f'port {port} of {self.name}', connects)


def wait_for_mesh(hosts):
    wait_for('routes between all nodes',
             lambda: all(each.page('/routez')['num_routes'] == len(hosts) - 1 for each in hosts))


class Lab:
    """The bridge, on which the story itself is 10.99.0.1, and a scratch folder with its files."""

    def __init__(self, story, wirebird, uses_sockets, picture):
        self.uses_sockets, self.picture = uses_sockets, picture
        self.transcript = []
        os.umask(0o022)
        os.environ.clear()  # no proxy and no $NATS_URL of the machine
        os.environ.update(
            PATH=f'{SCRATCH}:{wirebird.parent}:/usr/sbin:/usr/bin:/sbin:/bin', HOME=str(SCRATCH),
            TMPDIR=str(SCRATCH), PYTHONPATH=str(story.parent), PYTHONDONTWRITEBYTECODE='1',
            PYTHONUNBUFFERED='1')
        shell('mount -t tmpfs none /run', f'mkdir {SCRATCH}', 'ip link set lo up',
              # Without an address of its own, a bridge changes it as ports are added.
              'ip link add lab address 02:00:00:00:00:01 type bridge',
              'ip address add 10.99.0.1/24 dev lab', 'ip link set lab up')
        for each in *story.iterdir(), *(story.parent / 'services').iterdir():
            (SCRATCH / each.name).symlink_to(each)
        os.chdir(SCRATCH)

    def host(self, name, number):
        return Host(self, name, number)

    def hosts(self, name, count, base=10):
        return [Host(self, f'{name}{number}', base + number) for number in range(1, count + 1)]

    def say(self, heading):
        self.show('== ' + heading)

    def show(self, *lines):
        for each in lines:
            cut = each.rfind(' --', 0, 100) if len(each) > 116 else -1
            text = each if cut < 0 else f'{each[:cut]} \\\n   {each[cut:]}'
            self.transcript.append(text)
            print(text, flush=True)

    def show_logs(self):
        for each in sorted(SCRATCH.glob('*.log')):
            print(f'-- {each.name}', *lines_of(each, '')[-12:], sep='\n', file=sys.stderr)

    def screenshot(self, host):
        """Saves the host's live page, if a picture is wanted."""
        if not self.picture:
            return
        with open('chromium.log', 'w') as log, closing(Browser(log, 4 * PATIENCE)) as browser:
            url = f'http://{host.address}:8222/'
            wait_for('the dashboard', lambda: browser.shows_dashboard(url))
            pathlib.Path(self.picture).write_bytes(browser.screenshot())
