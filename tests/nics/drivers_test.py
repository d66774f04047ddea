#!/usr/bin/env python3
"""What drivers do with buffers, addresses, hashes and threads. Needs root."""

import pathlib
import select
import socket
import subprocess

from tests import harness
from tests.nics.bench import IPV4, IPV6, MAC, PCI, VF, deliver, refusal, running


def test_gve_sends_the_right_bytes_of_a_payload_that_fits_one_buffer():
    with running('gve', ',mtu=1460', wire_mtu=1460):
        for size in (1400, 1500, 2000, 9000):
            deliver(IPV4, [size])


def test_gve_has_jumbo_frames_on_request_and_never_lro():
    with running('gve_dqo', ',lro,mtu=8896', wire_mtu=8896) as bench:
        assert 'MTU 8896, offloads: rx tx tso\n' in bench.log
        deliver(IPV4, [500_000])


def test_rings_and_pools_have_room_for_lro():
    for profile, mtu in (('bnxt', 9000), ('mlx5', 1500), ('mlx5', 9000), ('ixgbe', 1500)):
        with running(profile, f',lro,mtu={mtu}', wire_mtu=min(mtu, 4000)) as bench:
            harness.wait_for('LRO', lambda: deliver(IPV4, [500_000]) or deliver(IPV6, [500_000]) or
                             bench.metric('port_received_large_total') > 0)


def test_a_driver_that_leaves_too_few_frames_stops_the_start():
    assert 'leaves 1216 of 10240 frames free' in refusal('bnxt', fake={'EXTRA_BUFFERS': 8000})


def test_frames_that_a_driver_loses_are_reported_at_a_clean_exit():
    with running('netvsc', fake={'LOSES_BUFFERS': 'yes'}) as bench:
        pass
    assert 'the driver has not returned 1024 frames' in bench.log


def test_packets_in_buffers_of_the_driver_are_copied():
    for profile, options in (('mlx5', ',driver.mprq_en=1,lro'),
                             ('netvsc', ',driver.rx_extmbuf_enable=1')):
        with running(profile, options, workers=2):
            deliver(IPV4, [10, 300_000], subscribers=3)


def test_a_queue_that_hangs_ends_the_server_with_69_and_the_warning_of_its_driver():
    with running('gve', ',mtu=1460,no_offloads', wire_mtu=1460) as bench:
        bench.command('warn malicious driver event')
        bench.wait_for_line('DPDK reports: malicious driver event')
        clients = [harness.Client((IPV4, 4222)).subscribe('all') for _ in range(120)]
        assert bench.metric('nic_driver_errors_total') == 0
        bench.command('hang')
        clients[0].publish('all', 'x' * 10_000)
        assert bench.wait_for_end() == 69
        assert f'[FTL] {PCI} has stopped sending: queue 0' in bench.log


def test_packets_for_a_busy_member_of_a_bond_are_not_lost():
    with running('mlx5', fake={'BUSY_MEMBER': 'yes'}) as bench:
        harness.wait_for('overtaking', lambda: deliver(IPV4, [100, 100_000], subscribers=12) or
                         'a packet was overtaken' in bench.read_log())
        harness.wait_for('the counters', lambda: bench.metric('port_sent_bytes_total') > 1_200_000)
        assert bench.metric('port_send_refused_total') == 0


def test_only_mlx5_reads_payloads_in_place_without_an_iommu():
    for profile, pci in (('mlx5', {'iommu': None}), ('i40e', {'iommu': 'vfio-noiommu'})):
        with running(profile, pci=pci, fake={'NO_IOMMU': 'yes', 'HUGE_PAGES': 'yes'}) as bench:
            assert ('uses physical addresses' in bench.log) == (profile != 'mlx5')
            deliver(IPV4, [300_000])


def test_ena_without_interrupts_polls_or_is_refused():
    machine = {'pci': {'driver': 'uio_pci_generic', 'iommu': None, 'vendor': '0x1d0f'},
               'fake': {'HUGE_PAGES': 'yes'}}
    if subprocess.call(['pkg-config', '--atleast-version=24.03', 'libdpdk']) != 0:
        assert 'install igb_uio' in refusal('ena', **machine)
        return
    with running('ena', **machine) as bench:
        assert f'--allow={PCI},control_path_poll_interval=1000 ' in bench.log


def test_a_full_receive_ring_of_ixgbe_does_not_block_the_other_queues():
    with running('ixgbe', ',rx_ring=512,no_diversion', workers=2) as bench, \
            socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as wire:
        clients = [harness.connect((IPV4, 4222)) for _ in range(32)]
        bench.command('stall queue 0')
        wire.bind(('wire', 0))
        # Frames without a hash go to queue 0. Their type is the one for local experiments.
        for _ in range(600):
            wire.send(bytes.fromhex(MAC.replace(':', '') + '020000000009' + '88b5') + bytes(46))
        for each in clients:
            each.socket.sendall(b'PING\r\n')
        assert select.select([each.socket for each in clients], [], [], harness.PATIENCE)[0]
        bench.command('resume queue 0')
        harness.wait_for('the drops', lambda: bench.metric('port_missed_total') > 0)


def test_a_nic_that_hashes_differently_is_reported_once():
    with running('bnxt', workers=3, fake={'OTHER_HASH': 'yes'}) as bench:
        deliver(IPV4, [10, 100_000], subscribers=30)
        bench.wait_for_line(f'{PCI} computes other RSS hashes than its driver reports')
        harness.wait_for('the count', lambda: bench.metric('steering_hash_mismatches_total') > 0)
    assert bench.log.count('other RSS hashes') == 1


def test_a_fixed_key_and_table_are_adopted_if_they_reach_every_worker():
    for queues, spread in ((3, 'by the card'), (2, 'by ourselves')):
        with running('ena', ',no_diversion', workers=3, fake={'FIXED_TABLE': queues}) as bench:
            assert 'spread ' + spread in bench.log
            deliver(IPV4, [100_000], subscribers=20)
            harness.wait_for('the counters', lambda: bench.metric('port_sent_bytes_total') > 2e6)
            assert queues == 2 or bench.metric('steering_steered_total') == 0


def test_netvsc_names_its_vf_or_why_it_has_none():
    for options, state, text in ((f',vf={VF}', '', f'VF {VF} with driver mlx5_pci'),
                                 (f',vf={VF}', 'no driver', f'has taken the VF {VF}'),
                                 (f',vf={VF}', 'other', 'has another MAC address'),
                                 ('', '', 'no vf= is given')):
        with running('netvsc', options, fake={'VF': state}) as bench:
            assert text in bench.log
            assert ('without accelerated networking' in bench.log) != ('mlx5' in text)


def test_no_thread_has_more_privileges_than_the_main_one():
    """The fake's thread for commands stands for those that drivers such as iavf start."""
    def status(task):
        return dict(line.split(':', 1) for line in (task / 'status').read_text().splitlines())

    for more in ([], ['--run_as', 'nobody']):
        with running('iavf', more=more) as bench:
            process = pathlib.Path(f'/proc/{bench.child.pid}')
            main, threads = status(process), [status(each) for each in process.glob('task/*')]
            assert any('-intr' in each['Name'] for each in threads)
            for each in threads:
                assert int(each['NoNewPrivs']) == 1, each['Name']
                for name in ('CapPrm', 'CapEff', 'CapInh', 'CapAmb', 'CapBnd'):
                    assert int(each[name], 16) & ~int(main[name], 16) == 0, (each['Name'], name)


if __name__ == '__main__':
    harness.main(globals())
