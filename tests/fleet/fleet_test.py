"""A tenth of the fleet. `tools/soak fleet` sets WIREBIRD_SOAK, and runs all 50,000 devices."""

import os

from tests import harness
from tests.fleet import fleet

DEVICES = 50_000 if os.environ.get('WIREBIRD_SOAK') else 5000


def run_on(programs, workers):
    fleet.allow_open_files(DEVICES)
    fleet.run(harness.cluster(programs, fleet.config(DEVICES), workers=workers), DEVICES)


def test_nats_server():
    run_on([harness.newest()] * 3, None)


def test_one_worker():
    run_on([harness.WIREBIRD] * 3, 1)


def test_four_workers():
    run_on([harness.WIREBIRD] * 3, 4)


def test_mixed_cluster():
    run_on([harness.WIREBIRD, harness.newest(), harness.WIREBIRD], 2)


if __name__ == '__main__':
    harness.main(globals())
