#!/usr/bin/env python3
"""`wirebird bench verify` finds a driver that sends wrong bytes. Needs root."""

import json
import re
import subprocess

from tests import harness
from tests.control.commands.invoking import DONE, FAILED, start
from tests.nics.bench import IPV4, Bench, running


def verify(code, size=2200):
    child = start('bench', 'verify', '-s', IPV4, '--json', '--max-size', size, '--subscribers', 2,
                  '--connections', 8, stderr=subprocess.STDOUT)
    out = child.communicate(timeout=300)[0]
    assert child.returncode == code, out
    return json.loads(out)


def test_gve_passes():
    with running('gve', wire_mtu=1460):
        assert verify(DONE)['result'] == 'pass'


def test_gve_fails_without_the_workaround():
    Bench(harness.cleanup, 'gve_with_tso', wire_mtu=1460).wait_for_line('Server is ready')
    report = verify(FAILED)
    print(report)
    assert report['result'] == 'fail'
    assert re.match(r'single: .* a payload of 13\d\d bytes, .*, received', report['faults'][0])


def test_retransmissions_do_not_hide_spoilt_packets():
    nic = Bench(harness.cleanup, 'gve_with_wrong_checksums', wire_mtu=1460)
    nic.wait_for_line('Server is ready')
    report = verify(FAILED, 1500)
    assert 'as after the loss of its packets' in report['faults'][0], report


if __name__ == '__main__':
    harness.main(globals())
