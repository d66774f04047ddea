#!/usr/bin/env python3
"""Bulk transfers and a fan-out, over IPv4 and IPv6, through each driver profile. Needs root."""

import errno
import functools
import socket
import sys

from tests import harness as server
from tests.nics.bench import IPV4, IPV6, VF, deliver, running

BULK = [0, 1, 1447, 1448, 2897, 46_000, 65_536, 1_000_000, 300_000]
# Small and large payloads in turn make the longest chains of buffers.
MIXED = [40, 700, 9, 5000, 130, 1100] * 20

# Offloads in the log, the MTU, and whether we can follow the NIC's hash.
PROFILES = {
    'ixgbe': ('rx tx tso', 1500, True),
    'i40e': ('rx tx tso', 1500, True),
    'ice': ('rx tx tso', 1500, True),
    'iavf': ('rx tx tso', 1500, True),
    'mlx5': ('rx tx tso', 1500, True),
    'bnxt': ('rx tx tso', 1500, True),
    'ena': ('rx tx', 1500, True),
    'ena_with_tso': ('rx tx tso', 1500, True),
    'gve': ('tx', 1460, False),
    'gve_dqo': ('rx tx tso', 1460, True),
    'netvsc': ('rx tx tso', 1500, True),
    'vmxnet3': ('rx tx tso', 1500, False),
}


def is_refused(host):
    """Whether a closed port answers. Over IPv4, the reset is so short that its frame is padded."""
    with socket.socket(socket.AF_INET6 if ':' in host else socket.AF_INET) as probe:
        probe.settimeout(server.PATIENCE)
        return probe.connect_ex((host, 999)) == errno.ECONNREFUSED


def carries_traffic(profile):
    offloads, mtu, hashes_as_we_do = PROFILES[profile]
    options = f',vf={VF}' if profile == 'netvsc' else ''
    with running(profile, options + ',no_diversion', workers=3, wire_mtu=mtu) as bench:
        assert f'MTU {mtu}, offloads: {offloads}, ' in bench.log
        for host in (IPV4, IPV6):
            assert is_refused(host), host
            deliver(host, BULK)
            deliver(host, MIXED, subscribers=8)
        copies = profile in ('netvsc', 'vmxnet3')
        notices = [line for line in bench.warnings() if 'sends copies of payloads' in line]
        assert ['its driver sends only' in line for line in notices] == [True] * copies, notices
        if 'tso' in offloads:
            server.wait_for('TSO', lambda: bench.metric('port_sent_large_total') > 0)
            reads_in_place = bench.metric('port_sent_zero_copy_bytes_total') > 0
            assert reads_in_place != copies
        assert bench.metric('port_send_refused_total') == 0
        assert bench.metric('port_send_invalid_length_total') == 0
        assert bench.metric('nic_driver_errors_total') == 0
        assert bench.metric('steering_hash_mismatches_total') == 0
        if hashes_as_we_do:
            assert 'spread by the card' in bench.log
            # Only ARP and neighbour discovery may change workers.
            assert bench.metric('steering_steered_total') < 50
        unexpected = [line for line in bench.warnings() if ' lost ' not in line
                      and line not in notices]
        assert not unexpected, unexpected


if __name__ == '__main__':
    sys.exit(server.run({'test_' + name: functools.partial(carries_traffic, name)
                         for name in PROFILES}, sys.argv[1:]))
