"""Bonds of DPDK's bonding driver, with Open vSwitch as the switch. Needs root."""

import os
import shlex
import subprocess
import time

from tests.harness import (WIREBIRD, Server, Skipped, cleanup, expect, folder, free_port, main,
                           wait_for)
from tests.nics.bench import IPV4, IPV6, add_device, deliver, flush_neighbours, shell
from tests.nics.open_vswitch import Switch

MEMBERS = '0000:3b:00.0', '0000:3b:00.1'
ANNOUNCE_INTERVAL_S = 2
SAME_KEY = 'other_config:lacp-aggregation-key=1'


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
    # The kernel must not answer on the cables itself.
    for cable in 'cable0', 'cable1':
        shell(f'ip link set {cable} arp off; echo 1 >/proc/sys/net/ipv6/conf/{cable}/disable_ipv6')
    return Switch(ports)


def start_lacp_switch(server, rate='fast'):
    # Open vSwitch stops aggregating with one member, so a spare lets a test remove a cable.
    shell('ip tuntap add spare mode tap')
    cleanup.callback(shell, 'ip link delete spare')
    switch = start_switch(
        f'add-bond switch bond cable0 cable1 spare lacp=active other_config:lacp-time={rate}' +
        ''.join(f' -- set Interface {each} {SAME_KEY}' for each in ('cable0', 'cable1', 'spare')))
    for each in MEMBERS:
        server.wait_for_line(f"{each} carries the bond's traffic")
    return switch


def members_with_short_timeout(switch):
    return switch.run('ovs-appctl lacp/show').count('partner state: activity timeout')


def expect_new_clients(server, *hosts):
    """An announcement would give a client the server's MAC address without an answered request."""
    first_seen = {}

    def have_announcements_ended():
        now, count = time.monotonic(), sum(server.samples('net_arp_announcements_sent_total'))
        return now - first_seen.setdefault(count, time.monotonic()) > ANNOUNCE_INTERVAL_S + 0.5

    wait_for('the last announcement', have_announcements_ended)
    flush_neighbours('switch')
    for each in hosts:
        deliver(each, [10, 20_000])


def test_lacp_before_and_after_the_loss_of_a_link():
    with start_server('bond=lacp', f'{IPV4}/24,{IPV6}/64') as server:
        expect(members_with_short_timeout(start_lacp_switch(server)), 0)
        expect_new_clients(server, IPV4, IPV6)
        shell('ip link set cable0 carrier off')
        wait_for('the link to fail', lambda: server.samples('nic_link_up', MEMBERS[0]) == [0])
        expect_new_clients(server, IPV4, IPV6)


def test_lacp_with_only_ipv4_and_members_without_all_multicast_mode():
    with start_server('bond=lacp', f'{IPV4}/24', 'TAP_MEMBERS_NO_ALL_MULTICAST=1') as server:
        start_lacp_switch(server)
        expect_new_clients(server, IPV4)


def test_fast_lacp_leaves_a_silent_member_and_takes_it_back():
    with start_server('bond=lacp,lacp_rate=fast,speed=10000,no_autoneg', f'{IPV4}/24') as server:
        switch = start_lacp_switch(server, 'slow')
        wait_for('the short timeout', lambda: members_with_short_timeout(switch) == 2)
        switch.run('ovs-vsctl del-bond-iface cable0')
        # The default timeout of 90 s would exceed this wait.
        wait_for('the timeout', lambda: server.samples('nic_link_active') == [0, 1])
        expect(server.samples('nic_link_up'), [1, 1])
        deliver(IPV4, [10, 20_000], subscribers=8)
        switch.run(f'ovs-vsctl add-bond-iface bond cable0 -- set Interface cable0 {SAME_KEY}')
        wait_for('both members', lambda: server.samples('nic_link_active') == [1, 1])
        deliver(IPV4, [10, 20_000], subscribers=8)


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
