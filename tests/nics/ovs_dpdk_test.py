"""The server on a vhost-user port of OVS-DPDK. Needs root."""

import os
import random

from tests.harness import folder, main, wait_for
from tests.nics.bench import IPV4, IPV6, deliver
from tests.nics.open_vswitch import WITH_DPDK, Switch
from tests.nics.virtio_user_test import SIZES, start

SETTINGS = (
    'dpdk-init=true', 'per-port-memory=true',
    'dpdk-extra="--no-huge --legacy-mem -m 512 --no-pci --no-shconf --no-telemetry"',
    f'pmd-cpu-mask={1 << max(os.sched_getaffinity(0)):x}',
    # An idle switch leaves its core to other tests. Newer versions read the second key.
    'pmd-maxsleep=500', 'pmd-sleep-max=500')


def test_two_queues_carry_messages_and_connections_survive_a_killed_switch():
    path = folder() / 'vhost'
    switch = Switch('add-port switch nats -- set Interface nats type=dpdkvhostuserclient '
                    f'options:vhost-server-path={path}', WITH_DPDK, SETTINGS)
    with start(f'{path},server,queues=2', workers=2) as server:
        assert '2 queues for 2 workers' in server.log
        for host in IPV4, IPV6:
            deliver(host, SIZES, subscribers=2)
        readers, writer = [server.client().subscribe('a') for _ in range(32)], server.client()
        bodies = [random.randbytes(50).hex() for _ in range(200)]
        for number, body in enumerate(bodies):
            writer.send(f'PUB a {len(body)}\r\n{body}\r\n')
            if number == 100:
                switch.daemon.kill()
        server.wait_for_line('link is down')
        switch.start()
        server.wait_for_line('link is up')
        for each in readers:
            assert [each.take().body for _ in bodies] == bodies
        for queue in 0, 1:
            query = f'ovs-vsctl --if-exists get Interface nats statistics:rx_q{queue}_good_packets'
            wait_for(f'packets on queue {queue}', lambda: int(switch.run(query).strip() or 0))


def test_large_segments_pass_a_switch_with_tso():
    path = folder() / 'vhost'
    Switch('add-port switch nats -- set Interface nats type=dpdkvhostuserclient '
           f'options:vhost-server-path={path}', WITH_DPDK, (*SETTINGS, 'userspace-tso-enable=true'))
    with start(f'{path},server') as server:
        assert 'offloads: rx tx tso lro' in server.log
        for host in IPV4, IPV6:
            deliver(host, SIZES, subscribers=2)


if __name__ == '__main__':
    main(globals())
