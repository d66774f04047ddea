"""Three machines with Debian's package of nats-server, on which a test follows a guide.

Each has its own network, processes, /etc, /run and /var/lib.
systemctl.py stands in for systemd."""

import os
import subprocess
import sys

from tests.docs import manual
from tests.docs.shell import Shell
from tests.harness import WIREBIRD, cleanup, faults, newest, programs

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
  sed 's,@bindir@,/run/bin,g; /^ExecStopPost/d' /run/wirebird.service.in \\
    >/run/units/wirebird.service
  [[ -L /etc/systemd/system/wirebird.service ]] || systemctl enable --now wirebird
}
'''
# Stops the node's server without lame duck mode.
STOP = 'pid=$(cat /run/*.service.pid); kill -INT $pid; tail -s 0.05 --pid $pid -f /dev/null'


def section(page, title):
    return (manual.ROOT / 'docs' / page).read_text().split(f'\n## {title}\n')[1].split('\n## ')[0]


def ip(*commands):
    subprocess.run(['ip', '-batch', '-'], input='\n'.join(commands), text=True, check=True)


def prepare_node(number, nats_server):
    node = Shell('unshare', '--net', '--pid', '--mount-proc', '--kill-child',
                 NATS_SERVER=nats_server, NEWEST=newest(),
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
    return node


def prepare_nodes(nats_server):
    """Returns the shell of each node by its number. This program gets the address 10.0.0.10."""
    programs.oldest()  # its package has the unit and the user
    ip('link add lan type bridge', 'address add 10.0.0.10/24 dev lan', 'link set lan up')
    return {number: prepare_node(number, nats_server) for number in (1, 2, 3)}
