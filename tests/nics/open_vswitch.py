"""A private Open vSwitch in the test's network namespace. It uses no service of the machine."""

import os
import shutil
import subprocess

from tests.harness import PATIENCE, Server, Skipped, cleanup, folder
from tests.nics.bench import OUR_IPV4, OUR_IPV6, shell

WITH_DPDK = '/usr/lib/openvswitch-switch-dpdk/ovs-vswitchd-dpdk'
ENDS_WITH_TEST = 'setpriv', '--pdeathsig', 'KILL'  # even if the test is killed


class Switch:
    """A bridge named `switch`, whose own interface has the addresses of the clients.

    `ports` are commands of ovs-vsctl, and `settings` go into the switch's other_config."""

    def __init__(self, ports, program='ovs-vswitchd', settings=()):
        if os.environ.get('WIREBIRD_TEST_NETWORK') != 'own':
            raise Skipped('important: Open vSwitch needs root for a network namespace')
        if not shutil.which(program):
            raise Skipped(f'important: {program} is missing; tools/setup installs it')
        self.program, home = program, str(folder())
        self.environment = os.environ | dict.fromkeys(
            ('OVS_RUNDIR', 'OVS_DBDIR', 'OVS_SYSCONFDIR', 'RUNTIME_DIRECTORY'), home)
        cleanup.callback(shell, 'ip link delete switch 2>/dev/null || true')
        self.run('ovsdb-tool create')
        self.spawn('ovsdb-server', f'--remote=punix:{home}/db.sock')
        self.run('ovs-vsctl --retry --no-wait init')
        for each in settings:
            self.run('ovs-vsctl --no-wait set Open_vSwitch .', 'other_config:' + each)
        self.start()
        self.run('ovs-vsctl add-br switch -- set bridge switch datapath_type=netdev '
                 f'other_config:hwaddr=02:00:00:00:00:77 -- {ports}')
        shell(f'''ip address add {OUR_IPV4}/24 dev switch
            ip address add {OUR_IPV6}/64 dev switch nodad
            echo 20 | tee /proc/sys/net/ipv[46]/neigh/switch/mcast_solicit >/dev/null
            ip link set switch up''')

    def run(self, line, *more):
        return subprocess.check_output([*ENDS_WITH_TEST, *line.split(), *more], text=True,
                                       env=self.environment, timeout=2 * PATIENCE)

    def spawn(self, *command):
        return Server(*ENDS_WITH_TEST, *command, '-voff', '-vconsole:warn',
                      env=self.environment, listen=False, wait=None)

    def start(self):
        self.daemon = self.spawn(self.program, '--disable-system', '--pidfile=ovs-vswitchd.pid')
