#!/usr/bin/env python3
"""`wirebird host setup` and `undo` with real network interfaces, in namespaces."""

import difflib
import os
import shlex
import shutil
import subprocess

from tests import harness as server
from tests.control.commands.host_test import INTEL, NVIDIA, machine
from tests.control.commands.recorded_hosts import DEVICES


def in_namespaces(tree, script):
    """Runs a shell script that has its own network and processes, and the tree as /sys, /proc and
    /run. `plug NAME NUMBER` creates an interface, as a driver does. Returns the output."""
    if not server.is_privileged():
        raise server.Skipped('important: namespaces need root')
    for name in ('run', 'processes', 'kernel', 'proc/sys/net'):
        (tree.root / name).mkdir(parents=True)
    for name in ('self', *map(str, range(1, 500))):
        (tree.root / 'proc' / name).symlink_to(tree.root / 'processes' / name)
    prelude = f'''cd {shlex.quote(str(tree.root))}
        mount -t proc -o subset=pid proc processes
        mount -t proc proc kernel; mount -n --bind kernel/sys/net proc/sys/net
        for top in run sys proc; do mount -n --rbind $top /$top; test $top -ef /$top; done
        plug() {{
            ip link add $1 index $2 $3 type veth peer name peer$2 index 1$2 $3
            ip link set peer$2 up; echo $2 >/sys/class/net/$1/ifindex
        }}
        '''
    environment = {name: value for name, value in os.environ.items() if name != 'SSH_CONNECTION'}
    environment['WIREBIRD_BINARY'] = os.path.abspath(environment['WIREBIRD_BINARY'])
    ended = subprocess.run(['unshare', '-mnpf', '--kill-child', 'sh', '-ec', prelude + script],
                           capture_output=True, text=True, env=environment, check=False,
                           timeout=4 * server.PATIENCE)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def test_the_only_nic_is_spared_below_a_program_that_clears_the_environment_as_sudo_does():
    with machine() as tree:
        for address in ('0000:01:00.0', NVIDIA):
            shutil.rmtree(tree.root / DEVICES / address)
        output = in_namespaces(tree, '''plug ens1 10; ip address add 192.0.2.9/24 dev ens1
            echo '"$WIREBIRD_BINARY" host setup; echo code $?' >command
            echo 'env -u SSH_CONNECTION sh command; :' >login
            SSH_CONNECTION='203.0.113.5 50000 192.0.2.9 22' sh login 2>&1
            test -z "$(cat /sys/bus/pci/drivers/ice/unbind)"
            sh login''')
        refusal, rest = output.split('code 1\n')
        assert '(ens1) carries this SSH session from 203.0.113.5' in refusal
        assert rest.endswith('code 0\n') and tree.read('sys/bus/pci/drivers/ice/unbind') == INTEL


def test_undo_restores_multipath_routes_neighbours_and_link_local_addresses():
    with machine() as tree:
        output = in_namespaces(tree, '''plug ens1 10; plug eno1 11
            configure() {
                ip link set $1 up; ip address add 10.0.$2.2/24 dev $1
                ip address add fd00:$2::2/64 dev $1 nodad
            }
            state() {
                { ip -o route; ip -o -6 route show default | tr '\\\\' '\\n'
                  ip neigh show nud permanent; ip -o address show to fe80::77 | grep -o fe80::77
                } | sed 's/ *linkdown//g; s/ *$//' | sort; echo @
            }
            configure ens1 1; configure eno1 2; ip address add fe80::77/64 dev ens1 nodad
            ip route add default nexthop via 10.0.1.1 weight 3 nexthop via 10.0.2.1
            ip route add 10.9.0.0/16 nexthop via 10.0.1.7 nexthop via 10.8.0.1 dev ens1 onlink
            ip route add 10.7.0.0/16 via 10.0.1.1
            ip -6 route add default nexthop via fd00:1::1 weight 3 nexthop via fd00:2::1
            ip neigh add 10.0.1.1 lladdr 02:00:00:00:00:01 dev ens1
            state
            "$WIREBIRD_BINARY" host setup ens1 >&2
            ip link delete ens1; plug ens1 20
            ip link delete eno1; plug eno1 21; configure eno1 2
            ip -6 route add default via fd00:2::1
            "$WIREBIRD_BINARY" host undo >&2
            state
            "$WIREBIRD_BINARY" host setup ens1 >&2
            ip link delete ens1; ip link delete eno1; plug ens1 30
            "$WIREBIRD_BINARY" host undo >&2
            ip route show default''')
        before, after, alone = output.split('@\n')
        assert before.count('weight 3') == 2 and 'PERMANENT' in before and 'fe80::77' in before
        assert after == before, output
        assert 'via 10.0.1.1 dev ens1' in alone, alone


TRAFFIC_CONTROL = '''
qdisc add dev ens1 root handle 1: htb default 20 r2q 100
class add dev ens1 parent 1: classid 1:30 htb rate 40gbit quantum 1500
class add dev ens1 parent 1:30 classid 1:10 htb rate 10mbit ceil 20mbit prio 1
class add dev ens1 parent 1:30 classid 1:20 htb rate 30mbit
qdisc add dev ens1 parent 1:10 handle 10: tbf rate 8mbit burst 32k limit 64k
qdisc add dev ens1 parent 1:20 handle 20: pfifo limit 33
filter add dev ens1 parent 1: prio 1 protocol ip u32 match ip dport 22 0xffff flowid 1:10
filter add dev ens1 parent 1: prio 2 protocol ip handle 5: u32 divisor 16
filter add dev ens1 parent 1: prio 2 protocol ip u32 ht 5:3: match ip src 10.0.0.3 flowid 1:20
filter add dev ens1 parent 1: prio 2 protocol ip u32 match u8 0 0 hashkey mask 0xf at 12 link 5:
qdisc add dev ens1 clsact
filter add dev ens1 ingress prio 3 u32 match u8 0 0 action mirred egress mirror dev eno1
filter add dev ens1 egress prio 4 bpf bytecode '1,6 0 0 0,' flowid 1:10'''


def test_undo_restores_nexthop_objects_and_the_settings_of_ethtool_tc_and_sysctl():
    with machine() as tree:
        tree.write('tc', TRAFFIC_CONTROL)
        output = in_namespaces(tree, '''queues='numrxqueues 4 numtxqueues 4'
            plug ens1 10 "$queues"; plug eno1 11
            rps=/sys/class/net/ens1/queues/rx-0/rps_cpus
            state() {
                ip -o link show ens1 | grep -o 'ALLMULTI\\|qlen [0-9]*\\|alias .*' || :
                ip nexthop | sed 's/unbalanced_time [0-9.]*//'
                ip route; ip -6 route show root 2000::/3
                ethtool -k ens1; ethtool -l ens1; cat $rps
                grep -rs . /proc/sys/net/*/*/ens1 | sort
                tc qdisc show dev ens1 | sed -E 's/(refcnt|packets_stat) [0-9]*//g' | sort
                tc class show dev ens1 | sort
                for where in 'parent 1:' ingress egress; do tc filter show dev ens1 $where; done
                echo @
            }
            echo 0 >$rps
            sysctl -qw net.ipv6.conf.ens1.addr_gen_mode=1 net.ipv4.conf.ens1.rp_filter=2 \\
                net.ipv4.neigh.ens1.base_reachable_time_ms=12340 net.ipv6.conf.ens1.accept_ra=0
            ip link set ens1 up txqueuelen 77 allmulticast on alias uplink; ip link set eno1 up
            sysctl -qw net.ipv6.conf.ens1.hop_limit=13; echo 3 >$rps
            ip address add 10.0.1.2/24 dev ens1; ip address add fd00:1::2/64 dev ens1 nodad
            ip address add 10.0.2.2/24 dev eno1
            ethtool -K ens1 tso off rx off gro on >&2; ethtool -L ens1 rx 2 tx 3
            ip -batch - <<END
                nexthop add id 1 via 10.0.1.1 dev ens1
                nexthop add id 2 via 10.0.2.1 dev eno1
                nexthop add id 3 via 10.8.0.1 dev ens1 onlink
                nexthop add id 4 via fd00:1::1 dev ens1
                nexthop add id 10 group 1,3/2
                nexthop add id 11 group 1/3 type resilient buckets 8 idle_timer 7
                route add 10.1.0.0/16 nhid 1 metric 5
                route add 10.2.0.0/16 nhid 10
                route add 10.3.0.0/16 nhid 11
                route add 2001:db8::/32 nhid 4
END
            tc -batch tc
            state
            "$WIREBIRD_BINARY" host setup ens1 >&2
            ip link delete ens1; plug ens1 20 "$queues"; echo 0 >$rps
            state
            cp /run/wirebird-host/undo.json journal
            "$WIREBIRD_BINARY" host undo >&2
            state
            cp journal /run/wirebird-host/undo.json
            "$WIREBIRD_BINARY" host undo >&2
            state''')
        before, lost, after, repeated, _ = output.split('@\n')
        for setting in ('alias uplink', 'group 1,3/2', 'resilient', '2001:db8::/32 nhid 4',
                        'tcp-segmentation-offload: off', 'RX:\t\t2', 'rp_filter:2', 'hop_limit:13',
                        'qdisc tbf', 'rate 40Gbit', 'link 5:', 'Mirror to device eno1', 'bytecode'):
            assert setting in before and setting not in lost, setting
        for restored in (after, repeated):
            assert restored == before, '\n'.join(
                difflib.unified_diff(before.splitlines(), restored.splitlines()))


def test_undo_names_what_the_kernel_refuses_and_restores_the_rest():
    with machine() as tree:
        output = in_namespaces(tree, '''plug ens1 10 'numrxqueues 4 numtxqueues 4'
            ethtool -L ens1 rx 3; ip address add 10.0.1.2/24 dev ens1
            "$WIREBIRD_BINARY" host setup ens1 >&2
            ip link delete ens1; plug ens1 20 'numrxqueues 2 numtxqueues 2'
            "$WIREBIRD_BINARY" host undo 2>&1 || echo code $?
            ip address show ens1''')
        assert 'all settings of ens1; ethtool settings: Invalid argument' in output, output
        assert 'code 1' in output and '10.0.1.2/24' in output, output


if __name__ == '__main__':
    server.main(globals())
