"""Bonds of DPDK's bonding driver, with Open vSwitch as the switch. Needs root."""

import os
import shlex
import subprocess
import time

from tests.harness import (PATIENCE, WIREBIRD, Server, Skipped, cleanup, folder, free_port, main,
                           wait_for)
from tests.nics.bench import IPV4, IPV6, OUR_IPV4, OUR_IPV6, add_device, deliver, shell

MEMBERS = '0000:3b:00.0', '0000:3b:00.1'
ANNOUNCE_INTERVAL_S = 2


def start_server(options, addresses, environment=''):
    if os.environ.get('WIREBIRD_TEST_NETWORK') != 'own':
        raise Skipped('important: a bond needs root')
    bus, port = folder(), free_port()
    for each in MEMBERS:
        add_device(bus / 'pci', each, 'vfio-pci')
    command = shlex.join([
        'LD_PRELOAD=' + os.path.abspath(os.environ['WIREBIRD_TAP_MEMBERS']), WIREBIRD,
        '--nic', f'pci:{"+".join(MEMBERS)},no_offloads,{options}', '--ip', addresses, '--no-huge',
        '--workers', '1', '--cores', 'any', '--idle', 'adaptive',
        '-m', '8222', '--control_listen', f'127.0.0.1:{port}'])
    return Server('unshare', '-m', 'sh', '-ec',
                  f'mount --bind {bus} /sys/bus; exec env {environment} {command}',
                  listen=False, http_port=port, wait='monitoring')


def start_switch(ports):
    """Connects the cables to a bridge, whose own interface has the addresses of the clients."""
    home = folder()
    environment = os.environ | {f'OVS_{name}DIR': str(home) for name in ('RUN', 'DB', 'SYSCONF')}

    def run(line):
        subprocess.run(line.split(), env=environment, check=True, timeout=2 * PATIENCE)

    def start(line):
        child = subprocess.Popen([*line.split(), '-voff', '-vconsole:emer'], env=environment)
        cleanup.callback(cleanup.enter_context(child).kill)

    # The kernel must not answer on the cables itself.
    for cable in 'cable0', 'cable1':
        shell(f'ip link set {cable} arp off; echo 1 >/proc/sys/net/ipv6/conf/{cable}/disable_ipv6')
    run('ovsdb-tool create')
    start(f'ovsdb-server --remote=punix:{home}/db.sock')
    run('ovs-vsctl --retry --no-wait init')
    start('ovs-vswitchd --disable-system')
    run(f'ovs-vsctl add-br switch -- set bridge switch datapath_type=netdev -- {ports}')
    cleanup.callback(run, 'ovs-vsctl del-br switch')
    shell(f'''ip address add {OUR_IPV4}/24 dev switch
        ip address add {OUR_IPV6}/64 dev switch nodad
        echo 20 | tee /proc/sys/net/ipv[46]/neigh/switch/mcast_solicit >/dev/null
        ip link set switch up''')


def start_lacp_switch(server):
    start_switch('add-bond switch bond cable0 cable1 lacp=active other_config:lacp-time=fast')
    for each in MEMBERS:
        server.wait_for_line(f"{each} carries the bond's traffic")


def expect_new_clients(server, *hosts):
    """An announcement would give a client the server's MAC address without an answered request."""
    first_seen = {}

    def have_announcements_ended():
        now, count = time.monotonic(), sum(server.samples('net_arp_announcements_sent_total'))
        return now - first_seen.setdefault(count, time.monotonic()) > ANNOUNCE_INTERVAL_S + 0.5

    wait_for('the last announcement', have_announcements_ended)
    shell('ip neigh flush dev switch')
    for each in hosts:
        deliver(each, [10, 20_000])


def test_lacp_before_and_after_the_loss_of_a_link():
    with start_server('bond=lacp', f'{IPV4}/24,{IPV6}/64') as server:
        start_lacp_switch(server)
        expect_new_clients(server, IPV4, IPV6)
        shell('ip link set cable0 carrier off')
        wait_for('the link to fail', lambda: server.samples('nic_link_up', MEMBERS[0]) == [0])
        expect_new_clients(server, IPV4, IPV6)


def test_lacp_with_only_ipv4_and_members_without_all_multicast_mode():
    with start_server('bond=lacp', f'{IPV4}/24', 'TAP_MEMBERS_NO_ALL_MULTICAST=1') as server:
        start_lacp_switch(server)
        expect_new_clients(server, IPV4)


def test_active_backup_before_and_after_a_failover():
    with start_server('bond=active-backup', f'{IPV4}/24,{IPV6}/64') as server:
        start_switch('add-port switch cable0 -- add-port switch cable1')
        expect_new_clients(server, IPV4, IPV6)
        shell('ip link set cable0 carrier off')
        server.wait_for_line(f"{MEMBERS[1]} carries the bond's traffic")
        expect_new_clients(server, IPV4, IPV6)
        # A TAP device filters nothing, but shows the mode that a NIC would need.
        assert b'ALLMULTI' in subprocess.check_output(['ip', 'link', 'show', 'cable1'])


def test_interrupts_fall_back_to_polling():
    with start_server('interrupts', f'{IPV4}/24') as server:
        assert server.has_logged("runs without interrupts, because DPDK's bonding driver has none")
        start_switch('add-port switch cable0 -- add-port switch cable1')
        deliver(IPV4, [10])


if __name__ == '__main__':
    main(globals())
