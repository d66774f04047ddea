#!/usr/bin/env python3
"""The server on the real rings of DPDK's drivers for Intel NICs. Needs root.

WIREBIRD_STARTS=N adds N fresh starts of each driver and idle mode with the whole of `wirebird bench
verify`; WIREBIRD_VERIFY gives that command further arguments. WIREBIRD_SEEDS is the first seed."""

import contextlib
import functools
import json
import os
import random
import socket
import subprocess
import sys

from tests import harness
from tests.control.commands.invoking import start
from tests.nics.bench import IPV4, IPV6, Bench, deliver, running

DRIVERS = ['ixgbe', 'i40e', 'ice', 'iavf']
IDLE_MODES = ['spin', 'adaptive']
FIRST_SEED = int(os.environ.get('WIREBIRD_SEEDS', '1').partition('-')[0])
SHORT_VERIFY = ['--subscribers', 2, '--connections', 8]
# The options of --nic, and the arguments of Bench. The seed of a start selects a row.
VARIANTS = [
    ('', {}),
    ('', {'workers': 2}),
    (',tx_ring=128,rx_ring=256,no_send_limit', {}),
    (',mtu=9000', {'wire_mtu': 9000}),
    (',vlan=7', {'fake': {'VLAN': 7}}),
]


def rings(driver, seed, fake=None):
    """The arguments of Bench that select the real rings."""
    if 'WIREBIRD_INTEL_RINGS' not in os.environ:
        raise harness.Skipped(os.environ.get('WIREBIRD_SKIP_REASON',
                                             'important: WIREBIRD_INTEL_RINGS is not set'))
    print(f'{driver}, seed {seed}', flush=True)
    return {'library': os.environ['WIREBIRD_INTEL_RINGS'], 'fake': {'SEED': seed} | (fake or {})}


def verify(*arguments):
    child = start('bench', 'verify', '-s', IPV4, '--json', *arguments, stderr=subprocess.STDOUT)
    report = json.loads(child.communicate(timeout=1800)[0])
    assert (child.returncode == 0) == (report['result'] == 'pass'), report
    return report


def converse(seed, messages):
    """One message at a time, so that the send ring is nearly empty whenever it is cleaned."""
    dice = random.Random(seed)
    reader, writer = harness.Client((IPV4, 4222)).subscribe('orders'), harness.Client((IPV4, 4222))
    for _ in range(messages):
        body = dice.randbytes(dice.choice((50, 150, 1500, 4000, 20_000))).hex()
        writer.publish('orders', body)
        assert reader.take().body == body


def carries_traffic(driver, idle, seed, verify_arguments=None):
    options, settings = VARIANTS[seed % len(VARIANTS)]
    settings = settings | rings(driver, seed, settings.get('fake'))
    with running(driver, options, idle=idle, **settings) as bench:
        converse(seed, 300)
        for host in IPV4, IPV6:
            deliver(host, [0, 1447, 1448, 2897, 65_536, 1_000_000])
        # A ring that stays full while the machine pauses also counts as a refusal.
        assert 'tx_ring' in options or bench.metric('port_send_refused_total') == 0
        for host in IPV4, IPV6:
            deliver(host, [40, 700, 9, 5000, 130, 1100] * 20, subscribers=8)
        if verify_arguments is not None:
            report = verify(*verify_arguments)
            assert report['result'] == 'pass', report
            assert report.get('mixed_delivered') == 512 or report['largest_size_bytes'] < 4600
        harness.wait_for('zero-copy', lambda: bench.metric('port_sent_zero_copy_bytes_total') > 0)
        assert bench.metric('nic_driver_errors_total') == 0
        assert not [line for line in bench.warnings() if ' lost ' not in line]


def carries_traffic_spinning_and_sleeping(driver):
    first = FIRST_SEED + 2 * DRIVERS.index(driver)
    carries_traffic(driver, 'spin', first, ['--max-size', 4608, *SHORT_VERIFY])
    carries_traffic(driver, 'adaptive', first + 1)


def carries_traffic_without_offloads(driver):
    """The driver then sends with its vector code."""
    # When the port stops, _iavf_tx_queue_release_mbufs_vec frees only a part of the ring.
    fake = {'LOSES_BUFFERS': 'yes'} if driver == 'iavf' else {}
    with running(driver, ',no_offloads', **rings(driver, FIRST_SEED, fake)):
        deliver(IPV4, [10, 3000, 1_000_000], subscribers=2)


def test_ixgbe_drops_frames_for_a_full_ring_unless_it_sends_pause_frames():
    for options, blocks in ('', False), (',pause=on', True):
        with running('ixgbe', options, workers=2, **rings('ixgbe', FIRST_SEED)) as bench:
            assert ('a full receive ring blocks the port' in bench.log) == blocks


def test_the_hash_in_a_receive_descriptor_reaches_the_server():
    """Both hashes are linear, so they can agree on the worker for a whole run of nearby ports."""
    def is_reported(bench):
        with socket.socket() as client, contextlib.suppress(OSError):  # the port may be in use
            client.bind(('', random.randrange(1024, 65536)))
            client.connect((IPV4, 4222))
        return bench.has_logged('computes other RSS hashes')

    for driver in DRIVERS:
        with running(driver, workers=2, **rings(driver, FIRST_SEED, {'OTHER_HASH': 1})) as bench:
            deliver(IPV4, [10], subscribers=40)
            harness.wait_for('the warning', functools.partial(is_reported, bench))


def test_verify_fails_with_the_default_threshold_of_the_driver():
    """The NIC ignores the server's tx_rs_thresh, so the clean-up is as unsafe as without it."""
    bench = Bench(harness.cleanup, 'ixgbe', idle='spin',
                  **rings('ixgbe', FIRST_SEED, {'DEFAULT_THRESHOLDS': 1}))
    bench.wait_for_line('Server is ready')
    report = verify(*SHORT_VERIFY)
    print(report)
    assert report['result'] == 'fail'
    assert bench.wait_for_end() == 69
    assert 'has stopped sending' in bench.log


def all_tests():
    tests = dict(globals())
    starts = int(os.environ.get('WIREBIRD_STARTS', 0))
    for driver in DRIVERS:
        tests[f'test_{driver}'] = functools.partial(carries_traffic_spinning_and_sleeping, driver)
        tests[f'test_{driver}_without_offloads'] = functools.partial(
            carries_traffic_without_offloads, driver)
        for idle in IDLE_MODES:
            for seed in range(FIRST_SEED, FIRST_SEED + starts):
                tests[f'test_{driver}_{idle}_{seed}'] = functools.partial(
                    carries_traffic, driver, idle, seed,
                    os.environ.get('WIREBIRD_VERIFY', '').split())
    return tests


if __name__ == '__main__':
    sys.exit(harness.run(all_tests(), sys.argv[1:]))
