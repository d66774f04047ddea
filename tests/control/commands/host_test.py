#!/usr/bin/env python3
"""`wirebird host` on recorded trees. tests/machine/host_setup.py runs it on a real kernel."""

import contextlib
import difflib
import fcntl
import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile

from tests import harness as server
from tests.control.commands.recorded_hosts import DEVICES, Tree, two_socket_server

INTEL, NVIDIA = '0000:81:00.0', '0000:82:00.0'
STALLS = 'c_states', 'numa_balancing', 'swap', 'pcie_link'
PAGES = 'sys/devices/system/node/node1/hugepages/hugepages-2048kB'


@contextlib.contextmanager
def machine(fill=two_socket_server):
    with tempfile.TemporaryDirectory() as root:
        tree = Tree(root)
        fill(tree)
        yield tree


def host(tree, *words, code=0, ssh=None):
    """Returns the output and the error output."""
    environment = {name: value for name, value in os.environ.items() if name != 'SSH_CONNECTION'}
    if ssh:
        environment['SSH_CONNECTION'] = f'{ssh} 50000 192.0.2.9 22'
    ended = subprocess.run([os.environ['WIREBIRD_BINARY'], 'host', '--root', tree.root, *words],
                           capture_output=True, text=True, env=environment, check=False,
                           timeout=server.PATIENCE)
    assert ended.returncode == code, ended
    return ended.stdout + ended.stderr


def findings(tree, *words, code=0):
    found = [json.loads(line) for line in host(tree, 'check', '--json', *words,
                                               code=code).splitlines()]
    assert all(('fix' in one) == (one['status'] != 'pass') for one in found), found
    return {one['check']: one for one in found}


def statuses(tree, *words, code=0):
    return {name: one['status'] for name, one in findings(tree, *words, code=code).items()}


def changed(tree, before):
    return {path: value for path, value in tree.files().items() if before.get(path) != value}


def test_check_reports_every_topic_with_its_fix():
    with machine() as tree:
        found = findings(tree, 'ens1', code=1)
        assert {name: one['status'] for name, one in found.items()} == {
            'huge_pages': 'warn', 'isolated_cores': 'warn', 'irq_affinity': 'warn',
            'governor': 'warn', 'clock_source': 'warn', 'iommu': 'pass', 'driver': 'fail',
            'numa': 'pass', 'queues': 'pass'} | dict.fromkeys(STALLS, 'pass')
        assert found['huge_pages']['detail'] == 'node 1 has 0 MiB free and needs 288 MiB'
        assert found['irq_affinity']['detail'] == '2 IRQs may interrupt CPUs 4-7,12-15'
        assert 'isolcpus=managed_irq,domain,4-7,12-15 ' in found['isolated_cores']['fix']
        text = host(tree, 'check', INTEL, code=1)
        assert (f'fail  driver          {INTEL}: ice, but DPDK needs vfio-pci\n'
                f'                 fix: wirebird host setup {INTEL}\n') in text
        assert findings(tree, '--cores', '3-5', '81:00.0', code=1)['numa']['fix'] == (
            'wirebird --cores 4-5')
        tree.write('sys/devices/system/cpu/isolated', '6-7,14-15')
        assert '--cores 6-7' in findings(tree, INTEL, code=1)['isolated_cores']['detail']


def test_check_names_what_stalls_a_worker_or_a_nic():
    with machine() as tree:
        cpu = 'sys/devices/system/cpu/cpu{}/'.format
        for number in 0, 4, 5, 6, 7:
            tree.write(cpu(number) + 'cpuidle/state1/latency', 2)
            tree.write(cpu(number) + 'cpuidle/state2/latency', 170)
        tree.write(cpu(6) + 'cpuidle/state2/disable', 1)
        tree.write(cpu(7) + 'power/pm_qos_resume_latency_us', 10)
        tree.write('proc/sys/kernel/numa_balancing', 1)
        tree.write('proc/swaps', 'Filename Type Size Used Priority')
        for which, lanes in ('current', 4), ('max', 16):
            tree.write(f'{DEVICES}/{INTEL}/{which}_link_width', lanes)
            tree.write(f'{DEVICES}/{INTEL}/{which}_link_speed', '16.0 GT/s PCIe')
        assert statuses(tree, INTEL, code=1)['swap'] == 'pass'
        tree.write('proc/swaps', 'Filename Type Size Used Priority\n/swap file 1024 0 -2')
        found = findings(tree, INTEL, code=1)
        assert [found[name]['status'] for name in STALLS] == ['warn'] * 4, found
        assert found['c_states']['detail'] == 'CPUs 4-5 take up to 170 us to wake'
        assert found['pcie_link']['detail'] == (
            'x4 at 16.0 GT/s, but the NIC supports x16 at 16.0 GT/s')
        tree.write(f'{DEVICES}/{INTEL}/current_link_speed', 'Unknown')
        assert statuses(tree, INTEL, code=1)['pcie_link'] == 'pass'


def test_check_reads_the_tree_of_an_emulated_machine():
    with machine(lambda tree: tree.load(pathlib.Path(__file__).with_name('qemu_q35.tree'))) as tree:
        found = findings(tree, 'eth0', code=1)
        assert found['driver']['detail'] == 'virtio-pci, but DPDK needs vfio-pci'
        assert found['iommu']['status'] == 'pass'
        assert found['numa']['status'] == 'warn'
        assert statuses(tree, '0000:41:00.0') == {
            'huge_pages': 'pass', 'isolated_cores': 'warn', 'irq_affinity': 'warn',
            'governor': 'pass', 'clock_source': 'pass', 'iommu': 'pass', 'driver': 'pass',
            'numa': 'pass', 'queues': 'pass'} | dict.fromkeys(STALLS, 'pass')


def test_setup_does_what_the_dry_run_prints_and_undo_restores_it():
    with machine() as tree:
        before = tree.files()
        planned = host(tree, 'setup', '--dry-run', '--workers', '2', INTEL)
        assert not changed(tree, before) and not (tree.root / 'run').exists()
        assert host(tree, 'setup', '--workers', '2', INTEL) == planned
        governor = 'sys/devices/system/cpu/cpu{}/cpufreq/scaling_governor'.format
        assert changed(tree, before) == {
            f'{PAGES}/nr_hugepages': '80', governor(4): 'performance', governor(5): 'performance',
            'proc/irq/40/smp_affinity_list': '0-3,6-11,14-15',
            'proc/irq/41/smp_affinity_list': '0-3,6-11,14-15',
            'proc/irq/default_smp_affinity': 'cfcf',
            'sys/devices/system/clocksource/clocksource0/current_clocksource': 'tsc',
            f'{DEVICES}/{INTEL}/driver_override': 'vfio-pci',
            'sys/bus/pci/drivers/ice/unbind': INTEL, 'sys/bus/pci/drivers/vfio-pci/bind': INTEL}

        tree.bind(INTEL, 'vfio-pci')
        tree.write(f'{PAGES}/free_hugepages', 80)
        shutil.rmtree(tree.root / DEVICES / INTEL / 'net')
        assert {name for name, status in statuses(tree, '--workers', '2').items()
                if status != 'pass'} == {'isolated_cores'}
        assert '# nothing to change' in host(tree, 'setup', '--workers', '2')
        host(tree, 'setup', '--workers', '4')
        assert tree.read(f'{PAGES}/nr_hugepages') == '144'

        assert host(tree, 'undo', '--dry-run') == host(tree, 'undo')
        assert {path: value for path, value in changed(tree, before).items()
                if not path.endswith(('/driver', 'free_hugepages'))} == {
            f'{DEVICES}/{INTEL}/driver_override': '', 'sys/bus/pci/drivers/ice/unbind': INTEL,
            'sys/bus/pci/drivers/vfio-pci/unbind': INTEL, 'sys/bus/pci/drivers/ice/bind': INTEL}
        assert host(tree, 'undo') == '# nothing to undo\n'


def test_setup_spares_the_nic_of_the_ssh_session_unless_forced():
    with machine() as tree:
        before = tree.files()
        for nic, client in (('eno1', '203.0.113.5'), ('ens1', '198.51.100.7'),
                            ('ens1', '2001:db8::7'), ('eno1', 'fd00::7'), ('ens1', 'fe80::1%ens1')):
            refusal = host(tree, 'setup', nic, code=1, ssh=client)
            assert f'({nic}) carries this SSH session' in refusal
            host(tree, 'setup', '--dry-run', 'ens1' if nic == 'eno1' else 'eno1', ssh=client)
        assert not changed(tree, before)

        # Below sudo, which has removed the variable, and through a VLAN on a bond.
        tree.write('proc/self/status', 'Name:\twirebird\nPPid:\t70')
        tree.write('proc/70/status', 'Name:\tsh\nPPid:\t60')
        tree.write('proc/60/environ', 'TERM=xterm\0SSH_CONNECTION=10.0.0.7 50000 10.0.0.1 22\0')
        tree.write('proc/net/route', 'bond0.7 0000000A 00000000 0001 0 0 0 000000FF 0 0 0')
        tree.link('sys/class/net/bond0.7/lower_bond0', 'sys/class/net/bond0')
        tree.link('sys/class/net/bond0/lower_ens1', 'sys/class/net/ens1')
        assert 'SSH session from 10.0.0.7' in host(tree, 'setup', INTEL, code=1)
        host(tree, 'setup', '--force', INTEL)
        assert tree.read('sys/bus/pci/drivers/vfio-pci/bind') == INTEL


def test_a_nic_that_others_use_is_not_taken():
    with machine() as tree:
        tree.link('sys/class/net/eno1/upper_br0', 'sys/class/net/br0')
        assert 'carries the interface br0' in host(tree, 'setup', 'eno1', code=1)
        host(tree, 'setup', INTEL)
        tree.bind(INTEL, 'vfio-pci')
        (tree.root / 'proc/90/fd').mkdir(parents=True)
        (tree.root / 'proc/90/fd/7').symlink_to('/dev/vfio/20')
        assert 'in use by process 90' in host(tree, 'undo', code=1)
        host(tree, 'undo', '--force')


def test_undo_unloads_a_driver_only_if_no_other_device_has_it():
    steps = [{'change': 'unload_module', 'target': 'vfio-pci', 'value': ''},
             {'change': 'bind', 'target': INTEL, 'value': 'ice'}]
    for is_needed in (False, True):
        with machine() as tree:
            tree.write('run/wirebird-host/undo.json',
                       json.dumps({'undo': steps, 'receive_queues': {}}))
            tree.bind(INTEL, 'vfio-pci')
            if is_needed:
                tree.bind(NVIDIA, 'vfio-pci')
            last = f'# vfio-pci stays loaded for {NVIDIA}' if is_needed else 'modprobe -r vfio-pci'
            assert host(tree, 'undo', '--dry-run').splitlines()[-1] == last
            tree.bind(INTEL, 'ice')
            assert host(tree, 'undo').splitlines()[-1] == last
            assert host(tree, 'undo') == '# nothing to undo\n'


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


def test_an_nvidia_nic_stays_with_its_driver():
    with machine() as tree:
        found = findings(tree, NVIDIA)
        assert found['queues']['fix'].startswith('ethtool -L ens2 combined 4')
        assert 'bind' not in host(tree, 'setup', '--dry-run', NVIDIA, ssh='fe80::1%ens2')
        tree.bind(NVIDIA, 'vfio-pci')
        assert statuses(tree, code=1)['driver'] == 'fail'
        assert 'drivers/mlx5_core/bind' in host(tree, 'setup')


def test_an_iommu_that_is_missing_or_shared_stops_setup():
    with machine() as tree:
        tree.link('sys/kernel/iommu_groups/20/devices/0000:01:00.0', f'{DEVICES}/0000:01:00.0')
        assert 'group 20 also has 0000:01:00.0' in host(tree, 'setup', INTEL, code=1)
        host(tree, 'setup', '--dry-run', INTEL, 'eno1')
        (tree.root / DEVICES / INTEL / 'iommu_group').unlink()
        assert statuses(tree, INTEL, code=1)['huge_pages'] == 'fail'
        assert 'intel_iommu=on' in host(tree, 'setup', INTEL, code=1)
        tree.write('proc/cpuinfo', 'CPU implementer\t: 0x41')
        assert 'no SMMU' in findings(tree, INTEL, code=1)['iommu']['detail']
        tree.write('proc/cpuinfo', 'flags\t: fpu hypervisor')
        assert findings(tree, INTEL, code=1)['iommu']['fix'] == (
            f'wirebird host setup --no-iommu {INTEL}')
        assert 'modprobe uio_pci_generic' in host(tree, 'setup', '--dry-run', '--no-iommu', INTEL)
        unsafe = 'sys/module/vfio/parameters/enable_unsafe_noiommu_mode'
        tree.write(unsafe, 'N')
        host(tree, 'setup', '--no-iommu', INTEL)
        assert tree.read(unsafe) == 'Y'
        host(tree, 'undo')
        assert tree.read(unsafe) == 'N'


def test_a_failed_setup_reverts_its_changes():
    with machine() as tree:
        (tree.root / 'sys/bus/pci/drivers/vfio-pci/bind').unlink()
        before = tree.files()
        output = host(tree, 'setup', INTEL, code=1)
        assert 'to /sys/bus/pci/drivers/vfio-pci/bind: No such file' in output
        assert 'all changes were reverted' in output
        assert set(changed(tree, before)) == {f'{DEVICES}/{INTEL}/driver_override',
                                              'sys/bus/pci/drivers/ice/unbind'}


def test_bad_input_gets_a_clear_error():
    with machine() as tree:
        for words, code, message in (('repair', 2, 'usage'), ('setup', 2, 'name the NIC'),
                                     ('check ../x', 1, 'is not a PCI NIC; this machine has 0000:'),
                                     ('check --cores 7-3', 2, 'list of CPUs'),
                                     ('check --cores 16', 1, 'CPU 16 is not online'),
                                     ('check --workers 8', 1, 'has 7 cores for workers'),
                                     ('undo ens1', 2, 'takes no NIC')):
            assert message in host(tree, *words.split(), code=code), words
        tree.write('run/wirebird-host/undo.json', '{"undo": [{"change": "write"}]}')
        assert 'damaged' in host(tree, 'undo', code=1)
        directory = os.open(tree.root / 'run/wirebird-host', os.O_RDONLY)
        fcntl.flock(directory, fcntl.LOCK_EX)
        assert 'another wirebird host command' in host(tree, 'undo', code=1)
        os.close(directory)
    with machine(lambda _: None) as tree:
        assert 'no directory sys' in host(tree, 'check', code=1)


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
