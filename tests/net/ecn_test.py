"""ECN between the own stack and Linux. nftables marks packets as a switch would. Needs root."""

import json
import socket
import subprocess

from tests.harness import PATIENCE, WIREBIRD, Server, cleanup, expect, main, retry, wait_for
from tests.nics.bench import IPV4, IPV6, OUR_IPV4, deliver, prepare_wire, shell

TCPI_OPT_ECN, TCPI_OPT_ECN_SEEN = 8, 16


def start(options, *flags):
    prepare_wire(1500, 'multi_queue')
    # Linux would give up ECN if a slow machine made it repeat a SYN.
    shell('cd /proc/sys/net/ipv4; echo 1 >tcp_ecn; echo 0 >tcp_ecn_fallback\n'
          'echo reno >tcp_congestion_control; nft flush ruleset')
    return Server(WIREBIRD, '--nic', 'tap:wire' + options, '--ip', f'{IPV4}/24,{IPV6}/64',
                  '--no-huge', '--cores', 'any', '-m', '8222', '--client_dscp', '10', *flags,
                  workers=2, listen=False, host=IPV4, port=4222, http_port=8222)


def congest(hook):
    """Marks every second packet in one direction, and counts the CWR flags of its sender."""
    # `ip6 ecn set ce` writes a single byte, which has no effect with some kernels.
    shell(f"""nft flush ruleset; nft 'table inet switch {{
        counter reductions {{ }}
        chain marking {{
            type filter hook {hook} priority 0
            tcp sport 8222 accept; tcp dport 8222 accept
            tcp flags & (syn | cwr) == cwr counter name reductions
            ip ecn ect0 numgen inc mod 2 0 ip ecn set ce
            ip6 ecn ect0 numgen inc mod 2 0 @nh,0,32 set @nh,0,32 | 0x300000
        }}
    }}'""")


def reductions():
    listing = subprocess.check_output('nft -j list counter inet switch reductions'.split())
    return json.loads(listing)['nftables'][-1]['counter']['packets']


def ecn_options(connection):
    options = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 8)[5]
    return options & (TCPI_OPT_ECN | TCPI_OPT_ECN_SEEN)


def test_each_side_reduces_its_window_for_the_marks_that_the_other_echoes():
    for options in ',ecn', ',ecn,no_offloads':
        with start(options) as server:
            for hook, counter in ('input', 'reductions'), ('output', 'marks'):
                for host in IPV4, IPV6:
                    congest(hook)
                    deliver(host, [500_000])
                    assert reductions() > 2, (options, hook, host)
                wait_for(counter, lambda: sum(server.samples(f'tcp_ecn_{counter}_total')) > 4)


def test_a_dialled_route_asks_for_ecn():
    prepare_wire(1500, 'multi_queue')
    listener = cleanup.enter_context(socket.create_server((OUR_IPV4, 6222)))
    listener.settimeout(PATIENCE)

    def has_ecn():
        with listener.accept()[0] as route:
            route.settimeout(PATIENCE)
            route.recv(1)
            return ecn_options(route) == TCPI_OPT_ECN | TCPI_OPT_ECN_SEEN

    with start(',ecn', '--cluster', f'nats://{IPV4}:6222', '--cluster_name', 'c',
               '--routes', f'nats://{OUR_IPV4}:6222'):
        retry('a dial whose first SYN is answered in time', has_ecn)


def test_ecn_needs_the_option_and_a_client_that_asks():
    with start('') as server:
        expect(ecn_options(server.client().socket), 0)
    with start(',ecn') as server:
        expect(ecn_options(server.client().socket), TCPI_OPT_ECN | TCPI_OPT_ECN_SEEN)
        shell('echo 2 >/proc/sys/net/ipv4/tcp_ecn')
        expect(ecn_options(server.client().socket), 0)


if __name__ == '__main__':
    main(globals())
