#!/usr/bin/env python3
"""The driver and the memory that `wirebird host` chooses for each kind of NIC."""

import json
import subprocess

from tests import harness
from tests.control.commands.host_test import INTEL, NVIDIA, changed, findings, host, machine
from tests.control.commands.recorded_hosts import DEVICES


def test_without_an_iommu_the_driver_depends_on_the_device():
    ena_polls = subprocess.call(['pkg-config', '--atleast-version=24.03', 'libdpdk']) == 0
    for files, cause in (({'device': '0x1572'}, '700 series'), ({'device': '0x1563'}, 'X550'),
                         ({'device': '0x1889'}, 'a VF'), ({'physfn': ''}, 'a VF'),
                         ({'vendor': '0x14e4', 'irq': 0}, 'a VF'), ({'vendor': '0x1d0f'}, 'ENA')):
        with machine() as tree:
            (tree.root / DEVICES / INTEL / 'iommu_group').unlink()
            for name, value in files.items():
                tree.write(f'{DEVICES}/{INTEL}/{name}', value)
            for driver in () if cause == 'ENA' and ena_polls else ('ice', 'uio_pci_generic'):
                tree.bind(INTEL, driver)
                before = tree.files()
                refusal = host(tree, 'setup', '--no-iommu', INTEL, code=1)
                assert cause in refusal and 'dpdk-kmods-dkms' in refusal, refusal
                assert not changed(tree, before)
            tree.write('proc/sys/kernel/osrelease', '6.1.0')
            tree.write('lib/modules/6.1.0/modules.dep', 'updates/dkms/igb_uio.ko.xz: uio.ko')
            planned = host(tree, 'setup', '--dry-run', '--no-iommu', INTEL)
            assert 'modprobe igb_uio' in planned
            assert ('wc_activate=1' in planned) == (cause == 'ENA')
            assert 'drivers/igb_uio/bind' in planned


def test_huge_pages_cover_bonds_lro_and_the_largest_mtu():
    with machine() as tree:
        for words, mebibytes in (([], 64), (['eno1'], 80), (['eno1', '--mtu', '1500'], 64),
                                 (['--mtu', '9216'], 66), (['--lro'], 110)):
            found = findings(tree, '--workers', '1', INTEL, *words, code=1)['huge_pages']
            assert found['detail'].endswith(f'needs {mebibytes + 32} MiB'), found
        assert ' --lro' in found['fix']
        assert '576 to 9216' in host(tree, 'check', '--mtu', '9217', code=2)


def test_huge_pages_cover_the_queues_of_each_member_on_its_own_node():
    with machine() as tree:
        found = findings(tree, '--workers', '1', INTEL, 'eno1', code=1)
        assert found['huge_pages']['detail'].startswith('node 0 has 0 MiB free and needs 32 MiB;')
        assert 'the first member of its bond on node 1' in found['numa']['detail']
        for path in 'cpu/online', 'node/node1/cpulist':
            tree.write('sys/devices/system/' + path, '4-79')
        tree.write('sys/devices/system/node/node0/cpulist', '0-3')
        found = findings(tree, '--cores', '16-79', INTEL, 'eno1', code=1)
        assert found['huge_pages']['detail'].startswith('node 0 has 0 MiB free and needs 116 MiB;')


def test_setup_does_not_take_an_e810_without_its_ddp_package():
    with machine() as tree:
        tree.write(f'{DEVICES}/{INTEL}/device', '0x1592')
        tree.write('lib/firmware/intel/ice/ddp/ice-1.3.30.0.pkg', 'DPDK does not try this name')
        before = tree.files()
        assert 'ddp_package: there is no /lib/firmware/' in host(tree, 'setup', INTEL, code=1)
        assert not changed(tree, before)
        assert 'vfio-pci/bind' in host(tree, 'setup', '--dry-run', '--no-ddp', INTEL)
        for path in 'updates/intel/ice/ddp/ice-00112233445566ff.pkg', 'intel/ice/ddp/ice.pkg':
            tree.write('lib/firmware/' + path, '')
            assert findings(tree, INTEL, code=1)['ddp_package']['status'] == 'pass', path
            (tree.root / 'lib/firmware' / path).unlink()


def test_an_e835_needs_the_ddp_package_too():
    for device in '1248 1249 124a 1261 1262 1263 1265 1266 1267'.split():
        with machine() as tree:
            tree.write(f'{DEVICES}/{INTEL}/device', '0x' + device)
            assert findings(tree, INTEL, code=1)['ddp_package']['status'] == 'fail', device


def test_a_compressed_ddp_package_counts_only_if_dpdk_can_read_it():
    # ldd lists the libraries of DPDK, too.
    reads_it = b'libarchive' in subprocess.check_output(['ldd', harness.WIREBIRD])
    package = '/lib/firmware/intel/ice/ddp/ice.pkg'
    for suffix, program in ('.xz', 'xzcat'), ('.zst', 'zstdcat'):
        with machine() as tree:
            tree.write(f'{DEVICES}/{INTEL}/device', '0x159b')
            tree.write(package[1:] + suffix, '')
            found = findings(tree, INTEL, code=1)['ddp_package']
            if reads_it:
                assert found['status'] == 'pass', found
                continue
            command = f'{program} {package}{suffix} >{package}'
            assert (found['status'], found['fix']) == ('fail', command), found
            before = tree.files()
            assert command in host(tree, 'setup', INTEL, code=1) and not changed(tree, before)
            assert findings(tree, '--no-ddp', INTEL, code=1)['ddp_package']['status'] == 'warn'
            assert 'vfio-pci/bind' in host(tree, 'setup', '--dry-run', '--no-ddp', INTEL)
            tree.write(package[1:], '')
            assert findings(tree, INTEL, code=1)['ddp_package']['status'] == 'pass'


def test_an_ena_gets_write_combining_or_a_warning_where_vfio_needs_no_iommu():
    def plan():
        return host(tree, 'setup', '--dry-run', '--no-iommu', INTEL)

    with machine() as tree:
        tree.write('proc/sys/kernel/osrelease', '6.8.0')
        tree.write('boot/config-6.8.0', 'CONFIG_VFIO_NOIOMMU=y')
        tree.write(f'{DEVICES}/{INTEL}/vendor', '0x1d0f')
        modules = 'lib/modules/6.8.0/modules.dep'
        tree.write(modules, 'updates/dkms/igb_uio.ko.zst: uio.ko.zst')
        assert 'vfio-pci/bind' in plan() and 'write combining' in plan(), 'with an IOMMU'
        (tree.root / DEVICES / INTEL / 'iommu_group').unlink()
        assert "modprobe igb_uio 'wc_activate=1'" in plan() and 'igb_uio/bind' in plan()
        assert 'vfio' not in plan() and 'write combining' not in plan()

        tree.bind(INTEL, 'vfio-pci')
        assert '/bind' not in plan() and 'modprobe' not in plan()
        found = findings(tree, INTEL, '--no-iommu', code=1)
        assert (found['driver']['status'], found['ena_driver']['status']) == ('pass', 'warn')
        assert found['ena_driver']['fix'].startswith('wirebird host undo && wirebird host setup')

        tree.bind(INTEL, 'ena')
        tree.write(modules, '')
        assert 'vfio-pci/bind' in plan()
        assert 'dpdk-kmods-dkms' in findings(tree, INTEL, code=1)['ena_driver']['fix']
        tree.bind(INTEL, 'igb_uio')
        assert 'ena_driver' not in findings(tree, INTEL, code=1)
        tree.bind(INTEL, 'ena')
        assert 'igb_uio/bind' in plan() and 'igb_uio is already loaded' in plan()
        tree.write(f'{DEVICES}/{INTEL}/vendor', '0x8086')
        assert 'vfio-pci/bind' in plan() and 'write combining' not in plan(), 'another NIC'


def test_check_warns_of_programs_that_use_the_ports_for_dialling():
    def conflicts(nic=NVIDIA):
        found = findings(tree, nic)
        return {name: found[name] for name in ('local_ports', 'listeners') if name in found}

    with machine() as tree:
        tree.write('proc/sys/net/ipv4/ip_local_port_range', '32768\t60999')
        tree.write('proc/net/tcp', 'sl local_address rem_address st\n'
                   '0: 0100007F:F0B0 00000000:0000 0A\n1: 00000000:0016 00000000:0000 0A\n'
                   '2: 0A0200C0:F0B1 010200C0:0050 01')
        assert not conflicts()
        tree.write('proc/sys/net/ipv4/ip_local_port_range', '1025\t61000')
        tree.write('proc/sys/net/ipv4/ip_local_reserved_ports', '8080')
        tree.write('proc/net/tcp6', f'0: {"0" * 32}:F0B0 {"0" * 32}:0000 0A')
        found = conflicts()
        assert [one['status'] for one in found.values()] == ['warn', 'warn'], found
        assert found['local_ports']['fix'].endswith('ip_local_reserved_ports=8080,61000-65535')
        assert 'listens on port 61616,' in found['listeners']['detail']
        assert not conflicts('af_xdp:ens1'), 'only flow rules take the whole range'
        tree.write('proc/sys/net/ipv4/ip_local_reserved_ports', '8080,61000-65535')
        assert list(conflicts()) == ['listeners']


def test_a_connectx_below_a_kernel_bond_of_two_cards_is_a_warning():
    with machine() as tree:
        def enslave(address, interface):
            tree.write(f'{DEVICES}/{address}/net/{interface}/bonding_slave/state', 'active')
            tree.link(f'{DEVICES}/{address}/net/{interface}/master', 'sys/class/net/bond0')

        enslave(NVIDIA, 'ens2')
        for address, status in ('0000:82:00.1', 'pass'), ('0000:83:00.0', 'warn'):
            tree.add_nic(address, 'mlx5_core', status, node=1, group=22, vendor='0x15b3')
            enslave(address, status)
            found = findings(tree, NVIDIA)['kernel_bond']
            assert found['status'] == status, found
        assert 'bond0 also has 0000:83:00.0 of another card' in found['detail']


def test_huge_pages_cover_the_queues_that_gve_allocates_in_its_probe():
    with machine() as tree:
        def needed_mebibytes():
            found = findings(tree, '--workers', '1', INTEL, code=1)['huge_pages']
            return int(found['detail'].split()[-2])

        usual = needed_mebibytes()
        tree.write(f'{DEVICES}/{INTEL}/vendor', '0x1ae0')
        assert needed_mebibytes() >= usual + 8 * 8


def test_separate_nics_get_the_workers_and_memory_of_their_nodes():
    with machine() as tree:
        def check(*words):
            return host(tree, 'check', *words, code=1)

        assert 'warn  numa ' in check('eno1', 'ens1')
        both = check('--separate', 'eno1', 'ens1')
        assert both.count('pass  numa ') == 2, both
        for text in ('needs 224 MiB; node 1 has 0 MiB free and needs 288 MiB', '8 for 3 workers',
                     '8 for 4 workers', 'powersave on CPUs 1-7', 'interrupt CPUs 1-7,9-15'):
            assert text in both, both
        bonded = check('--separate', '--workers', '3', 'eno1', 'ens1+ens2')
        for text in ('needs 160 MiB; node 1 has 0 MiB free and needs 112 MiB', 'on CPUs 1-2,4',
                     f'setup --workers 3 --separate 0000:01:00.0 {INTEL}+0000:82:00.0'):
            assert text in bonded, bonded
        assert 'wirebird --cores 1,15' in check('--separate', '--cores', '1,2', 'eno1', 'ens1')
        planned = host(tree, 'setup', '--dry-run', '--force', '--separate', 'eno1', 'ens1')
        assert 'node0/hugepages' in planned and 'node1/hugepages' in planned
        for words, code, cause in (([], 2, 'needs the names'), (['ens1', INTEL], 2, 'named twice'),
                                   (['ens1+'], 1, 'not a PCI NIC'),
                                   (['--cores', '1', 'eno1', 'ens1'], 1, 'as many workers')):
            assert cause in host(tree, 'setup', '--separate', *words, code=code)


def test_check_fails_only_for_what_the_transport_needs():
    with machine() as tree:
        assert 'DPDK needs vfio-pci (matters only for --nic pci:)' in host(tree, 'check')
        tree.write('sys/class/net/veth0/mtu', 1500)
        text = host(tree, 'check', 'af_xdp:veth0')
        assert 'scaling_governor' in text and 'host setup' not in text and 'iommu' not in text, text
        assert 'fail  huge_pages' in host(tree, 'check', 'af_xdp:veth0,zero_copy', code=1)
        assert 'there is no interface eth9' in host(tree, 'check', 'af_xdp:eth9', code=1)


def test_advice_takes_only_the_named_nics_from_the_kernel():
    def fixes(*words, code=0):
        lines = host(tree, 'check', '--json', *words, code=code).splitlines()
        return [one['fix'] for one in map(json.loads, lines) if 'fix' in one]

    with machine() as tree:
        tree.write('run/irqbalance/socket', '')
        tree.link('sys/kernel/iommu_groups/20/devices/0000:01:00.0', f'{DEVICES}/0000:01:00.0')
        assert any(each.startswith(f'wirebird host check {INTEL} 0000:01:00.0 ')
                   for each in fixes(INTEL, code=1))
        assert 'unbind' not in str(fixes(INTEL, code=1))
        assert f'wirebird host setup {INTEL} 0000:01:00.0' in fixes(INTEL, 'eno1', code=1)
        tree.write('proc/cpuinfo', 'flags\t: fpu hypervisor')
        (tree.root / DEVICES / '0000:01:00.0/iommu_group').unlink()
        for is_single in False, True:
            for other in (INTEL, NVIDIA) if is_single else ():
                tree.write(f'{DEVICES}/{other}/class', '0x010802')
            found = fixes()
            assert not any('host setup' in each or 'bind' in each for each in found), found
            assert any('>/proc/irq/40/smp_affinity_list' in each for each in found), found
            assert {'wirebird host check 0000:01:00.0',
                    'wirebird host check --no-iommu 0000:01:00.0'} <= set(found), found


def test_a_dry_run_suggests_no_command_that_changes_the_machine():
    with machine() as tree:
        (tree.root / DEVICES / INTEL / 'iommu_group').unlink()
        for flags, advice in (('fpu', f'check --dry-run {INTEL}'),
                              ('fpu hypervisor', f'setup --dry-run --no-iommu {INTEL}')):
            tree.write('proc/cpuinfo', 'flags\t: ' + flags)
            refusal = host(tree, 'setup', '--dry-run', INTEL, code=1)
            assert refusal.endswith(f'First run: wirebird host {advice}\n'), refusal


if __name__ == '__main__':
    harness.main(globals())
