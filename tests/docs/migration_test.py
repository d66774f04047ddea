"""Follows docs/migrating.md to Wirebird and back, storing an order through HAProxy at each step.

Each node has its own network, processes, /etc, /run and /var/lib.
systemctl.py stands in for systemd."""

import base64
import contextlib
import itertools
import os
import shutil
import subprocess
import sys

from tests.docs import manual
from tests.docs.shell import Shell
from tests.harness import (WIREBIRD, Client, Failure, Skipped, cleanup, connect, expect, faults,
                           folder, is_privileged, main, newest, programs, repeat, retry)

GUIDE = (manual.ROOT / 'docs/migrating.md').read_text()
HAPROXY = '/usr/sbin/haproxy'
NO_PEERS = 10005  # a new leader has yet to hear of the other servers
CONFIGURATION = '''
server_name: n{number}
port: 4222
http_port: 8222
lame_duck_grace_period: "100ms"
jetstream {{ store_dir: "/var/lib/nats" }}
accounts {{
  SHOP {{ users: [{{user: shop, password: shop}}], jetstream: enabled }}
  SYS {{ users: [{{user: admin, password: admin}}] }}
}}
system_account: SYS
cluster {{
  name: shop
  port: 6222
  no_advertise: true
  authorization {{ user: r, password: r }}
  routes: ["nats://r:r@10.0.0.1:6222", "nats://r:r@10.0.0.2:6222", "nats://r:r@10.0.0.3:6222"]
}}
'''
# A machine with Debian's package of nats-server. Only its user can read the file and the store.
MACHINE = f'''
mount -t tmpfs tmpfs /run
mkdir /run/{{bin,etc,overlay,units}}
mount --bind "$PROGRAMS" /run/bin
mount --bind "$NATS_SERVER" /usr/sbin/nats-server
cp "$SOURCES"/{{tests/docs/systemctl.py,tools/packaging/wirebird.{{conf,service.in}}}} /run
mount -t tmpfs -o mode=755 tmpfs /var/lib
mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/overlay overlay /etc
rm -rf /etc/wirebird /etc/systemd/system
mkdir -p /etc/systemd/system/multi-user.target.wants
cp /lib/systemd/system/nats-server.service /run/units
install -d -o nats -g nats -m 700 /var/lib/nats
install -o nats -g nats -m 400 nats-server.conf /etc/nats-server.conf
PATH=/run/bin:/usr/sbin:/usr/bin
export JOURNAL=$PWD/journal.log
systemctl() {{ {sys.executable} -S /run/systemctl.py "$@"; }}
'''
# What the installation of the package does; tests/packaging installs the real one.
APT = '''
apt() {
  grep -q ^wirebird: /etc/group || echo wirebird:x:64222: >>/etc/group
  install -d -g wirebird -m 750 /etc/wirebird
  cp /run/wirebird.conf /etc/wirebird
  sed s,@bindir@,/run/bin,g /run/wirebird.service.in >/run/units/wirebird.service
  [[ -L /etc/systemd/system/wirebird.service ]] || systemctl enable --now wirebird
}
'''
# Stops the node's server without lame duck mode.
STOP = 'pid=$(cat /run/*.service.pid); kill -INT $pid; tail -s 0.05 --pid $pid -f /dev/null'


def section(title):
    return GUIDE.split(f'\n## {title}\n')[1].split('\n## ')[0]


def ip(*commands):
    subprocess.run(['ip', '-batch', '-'], input='\n'.join(commands), text=True, check=True)


def start_node(number):
    node = Shell('unshare', '--net', '--pid', '--mount-proc', '--kill-child', NATS_SERVER=newest(),
                 PROGRAMS=os.path.dirname(os.path.abspath(WIREBIRD)), SOURCES=manual.ROOT)
    (node.home / 'nats-server.conf').write_text(CONFIGURATION.format(number=number))
    (node.home / 'journal.log').touch()
    faults.watch_log(node.home / 'journal.log')
    ip(f'link add n{number} type veth peer name eth0 netns {node.bash.pid}',
       f'link set n{number} master lan up')
    node.expect(f'ip address add 10.0.0.{number}/24 dev eth0; ip link set eth0 up\n'
                'ip link set lo up')
    for line in MACHINE.strip().splitlines():  # nothing may follow a mount that has failed
        node.expect(line)
    node.expect(APT)
    cleanup.callback(node.run, STOP)
    node.expect('systemctl enable --now nats-server')
    return node


def start_balancer():
    file = folder() / 'haproxy.cfg'
    file.write_text('global\n  maxconn 100\n' + manual.blocks(GUIDE, 'haproxy')[0])
    balancer = cleanup.enter_context(subprocess.Popen(
        [HAPROXY, '-f', file], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    cleanup.callback(balancer.terminate)


def through_balancer():
    """HAProxy accepts and closes connections until its checks have found a server."""
    def attempt():
        with contextlib.suppress(ConnectionError, Failure):
            return connect(('10.0.0.10', 4222), 'shop')
        return None
    return retry('a login through HAProxy', attempt, most=120, pause=0.25)


def store(order):
    """Returns the sequence number."""
    with contextlib.closing(through_balancer()) as client:
        return repeat(client, 'ORDERS', lambda answer: '"seq"' in answer.body and
                      not answer.error_code, order, {'Nats-Msg-Id': order}).json['seq']


def replace(node, number, title, program):
    """The node's client must be told to move, and exactly one unit must start at the next boot."""
    address = f'10.0.0.{number}', 4222
    client = connect(address, 'shop')
    node.follow(section(title))
    node.follow(''.join(f'```console\n{checks}```\n'
                        for checks in manual.blocks(section('Switch one node'), 'console')))
    # Neither an old script nor an upgrade of the package may undo the step.
    node.run('systemctl enable --now nats-server' if program == 'wirebird' else 'apt upgrade')
    client.ending()
    assert any(info.get('ldm') for info in client.infos)
    with contextlib.closing(Client(address, 'shop')) as successor:
        expect('wirebird' in successor.info, program == 'wirebird')
    node.expect('ls /etc/systemd/system/multi-user.target.wants', f'{program}.service\n')


def test_a_cluster_moves_to_wirebird_and_back_with_its_stream():
    if not is_privileged() or not all(map(shutil.which, ('jq', 'curl', HAPROXY))):
        raise Skipped('important: needs jq, curl, HAProxy, and root for namespaces')
    programs.oldest()  # its package has the unit and the user
    ip('link add lan type bridge', 'address add 10.0.0.10/24 dev lan', 'link set lan up')
    nodes = {number: start_node(number) for number in (1, 2, 3)}
    start_balancer()
    for node in nodes.values():
        node.expect('curl -s 127.0.0.1:8222/healthz | jq -r .status', 'ok\n')
        node.follow(section('Prepare every node'))
    with contextlib.closing(through_balancer()) as client:
        repeat(client, '$JS.API.STREAM.CREATE.ORDERS', lambda answer: '"created"' in answer.body,
               '{"name": "ORDERS", "num_replicas": 3}', despite=(NO_PEERS,))

    orders = {store('first'): 'first'}
    steps = ('Switch one node', 'wirebird'), ('Roll back', 'nats-server')
    for (title, program), (number, node) in itertools.product(steps, nodes.items()):
        replace(node, number, title, program)
        orders[store(f'{program}-{number}')] = f'{program}-{number}'

    expect(list(orders), list(range(1, 8)))
    client = through_balancer()
    for sequence, order in orders.items():
        answer = repeat(client, '$JS.API.STREAM.MSG.GET.ORDERS',
                        lambda each: '"message"' in each.body, f'{{"seq": {sequence}}}')
        expect(base64.b64decode(answer.json['message']['data']).decode(), order)


if __name__ == '__main__':
    main(globals())
