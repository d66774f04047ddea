"""AF_XDP on an interface that changes, or that belongs to a bridge. Needs root."""

import subprocess

from tests.harness import (PATIENCE, WIREBIRD, Server, Skipped, cleanup, expect, is_privileged,
                           main, wait_for)
from tests.nics.bench import IPV4, shell

FLAGS = '--no-huge', '--workers', '1', '--cores', 'any'


def make_bridge():
    if not is_privileged():
        raise Skipped('important: AF_XDP needs root')
    shell(f'''ip link add port0 address 02:00:00:00:00:50 up mtu 2000 type veth peer name far
        ip link add br0 up type bridge; ip link set port0 master br0; ip link set far up
        ip address add {IPV4}/24 dev br0''')
    cleanup.callback(shell, 'ip link delete br0; ip link delete port0')


def start_on_bridge():
    return Server(WIREBIRD, '--nic', 'af_xdp:br0', *FLAGS, listen=False, wait='ready')


def test_another_mac_address_or_a_lower_mtu_ends_the_server():
    make_bridge()
    for change, cause in (
            ('port0 address 02:00:00:00:00:10',
             'its MAC address has changed from 02:00:00:00:00:50 to 02:00:00:00:00:10'),
            ('br0 mtu 1400', 'its MTU has fallen to 1400, below the 1500 in use')):
        server = start_on_bridge()
        shell('ip link set ' + change)
        expect(server.wait_for_end(), 69)
        assert server.has_logged('[FTL] br0 works again only after a restart, because ' + cause)


def test_other_changes_do_not():
    make_bridge()
    with start_on_bridge() as server:
        shell('ip link set br0 mtu 1500; ip link set br0 mtu 1600 alias changed; '
              'ip link set far address 02:00:00:00:00:11 mtu 1300; ip link set br0 down')
        server.wait_for_line('br0: link is down')


def test_queues_that_appear_later_are_reported_until_they_are_gone():
    if not is_privileged():
        raise Skipped('important: AF_XDP needs root')
    queues = 'numrxqueues 4 numtxqueues 4'
    shell(f'''ip link add wire0 {queues} type veth peer name far {queues}; ip link set far up
        ethtool -L far tx 1; ethtool -L wire0 rx 1 tx 1; ip link set wire0 up
        ip address add {IPV4}/24 dev wire0''')
    cleanup.callback(shell, 'ip link delete wire0')
    advice = 'interface wire0 has 4 receive queues and 1 would be read: ethtool -L wire0 combined 1'
    with Server(WIREBIRD, '--nic', 'af_xdp:wire0', *FLAGS, host='0.0.0.0') as server:
        for count, line in (4, advice), (1, 'wire0: all receive queues are read again'):
            assert not server.has_logged(line)
            shell(f'ethtool -L wire0 rx {count}')
            server.wait_for_line(line)
            wait_for('the metric', lambda: server.samples('nic_unread_queues') == [count - 1])
        expect(server.read_log().count(advice), 1)
    shell('ethtool -L wire0 rx 4')
    with Server(WIREBIRD, '--nic', 'af_xdp:wire0,queue=0', *FLAGS, host='0.0.0.0') as server:
        expect(wait_for('the metric', lambda: server.samples('nic_unread_queues')), [0])
        assert not server.has_logged('receive queues')


def test_a_member_of_a_bridge_is_told_to_use_the_bridge():
    make_bridge()
    for address in [], ['--ip', f'{IPV4}/24']:
        ended = subprocess.run([WIREBIRD, '--nic', 'af_xdp:port0', *FLAGS, *address], text=True,
                               capture_output=True, timeout=PATIENCE, check=False)
        expect(ended.returncode, 1)
        assert 'port0 belongs to the bridge br0: use --nic af_xdp:br0' in ended.stderr, ended
        assert 'ip address del' not in ended.stderr


if __name__ == '__main__':
    main(globals())
