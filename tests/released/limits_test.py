"""In a container, a file gets no lower limit than it got from the last release.

If WIREBIRD_RELEASE names the server of a release, that is started too.
"""

import json
import os
import pathlib

from tests.harness import WIREBIRD, expect, main
from tests.released import limits

# docs/upgrading.md has the step for this limit, and tests/engine/small_memory_test.py its value.
LOWERED = 'max_memory_store of the machine'


def test_no_limit_is_below_that_of_a_release():
    releases = {path.name: json.loads(path.read_text())
                for path in pathlib.Path(__file__).parent.glob('*-limits.json')}
    assert releases
    if binary := os.environ.get('WIREBIRD_RELEASE'):
        releases[binary] = limits.measure(binary)
    today, faults = limits.measure(WIREBIRD), []
    expect([case for case, found in today.items() if found is None], [])
    for release, cases in releases.items():
        for case, before in cases.items():
            for name, value in (before or {}).items():
                # This machine may allow fewer open files than the one that has made the record.
                now = today[case].get(name, value if name == 'max_connections' else 0)
                # The engine's heap limit protects the container, so it may not grow either.
                if (now < value and name != LOWERED) or (name == 'GOMEMLIMIT' and now != value):
                    faults.append(f'{case}: {name} is {now}, but {value} in {release}')
    expect(faults, [])


if __name__ == '__main__':
    main(globals())
