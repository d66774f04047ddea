#!/usr/bin/env python3
"""The driver and the memory that `wirebird host` chooses for each kind of NIC."""

import subprocess

from tests import harness
from tests.control.commands.host_test import INTEL, changed, findings, host, machine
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


def test_check_fails_only_for_what_the_transport_needs():
    with machine() as tree:
        assert 'DPDK needs vfio-pci (matters only for --nic pci:)' in host(tree, 'check')
        tree.write('sys/class/net/veth0/mtu', 1500)
        text = host(tree, 'check', 'af_xdp:veth0')
        assert 'scaling_governor' in text and 'host setup' not in text and 'iommu' not in text, text
        assert 'fail  huge_pages' in host(tree, 'check', 'af_xdp:veth0,zero_copy', code=1)
        assert 'there is no interface eth9' in host(tree, 'check', 'af_xdp:eth9', code=1)


if __name__ == '__main__':
    harness.main(globals())
