#!/usr/bin/env python3
"""Limits that the NICs of clouds and hypervisors do not report. Needs root."""

from tests import harness
from tests.nics.bench import IPV4, IPV6, VF, deliver, running


def test_vmxnet3_gets_only_chains_that_fit_its_ring():
    with running('vmxnet3', ',tx_ring=512') as bench:
        deliver(IPV4, [10_000, 50, 60_000, 3000], subscribers=100)
        harness.wait_for('a full ring', lambda: bench.metric('port_send_queue_full_total') > 0)
        assert bench.metric('port_sent_large_total') > 0


def test_the_packets_between_two_reports_of_gve_fit_its_ring():
    for ring in (256, 512, 1024):
        with running('gve_dqo', f',tx_ring={ring}', wire_mtu=1460,
                     fake={'NO_DMA_MAP': 'yes'}) as bench:
            deliver(IPV4, [60_000] * 5, subscribers=40)
            harness.wait_for('TSO', lambda: bench.metric('port_sent_large_total') > 0)


def test_gve_finds_memory_for_all_queues_of_a_large_machine():
    with running('gve', wire_mtu=1460, fake={'CPUS': 32}):
        deliver(IPV4, [10_000])


def test_netvsc_keeps_tso_within_the_limit_of_its_host():
    with running('netvsc', f',vf={VF}'):
        for host in (IPV4, IPV6):
            deliver(host, [1_000_000] * 4)


def test_mana_gets_a_power_of_two_of_queues():
    with running('mana', workers=3):
        deliver(IPV4, [10_000], subscribers=12)


def test_the_workers_spread_connections_if_ena_hides_its_key():
    with running('ena_with_fixed_key', workers=3) as bench:
        assert 'does not say how it hashes' in bench.log and 'spread by ourselves' in bench.log
        deliver(IPV4, [10_000], subscribers=12)


def test_the_server_finds_the_ring_that_virtio_really_has():
    """tests/simulator/scenarios/link_test.cc shows in virtual time that windows fit this ring."""
    with running('virtio', ',rx_ring=1024') as bench:
        assert 'runs with rx_ring=256, because its host offers no longer ring' in bench.log
        deliver(IPV4, [500_000])


if __name__ == '__main__':
    harness.main(globals())
