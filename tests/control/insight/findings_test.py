"""The dashboard's findings for faults that other tests cause in a real server."""

from tests.control.insight.dashboard_test import visit
from tests.harness import nodes


def page_with(statements):
    """Opens the dashboard of a node, and runs this JavaScript on each `status` that it reads."""
    page = visit(nodes.Node(nodes.BINARY, 'n1', workers=1))
    page.wait_for_text('#state', '1 node')
    page.value('''void (window.fetch = (real => async (target, options) => {
        const response = await real(target, options);
        if (!response.ok || !String(target).includes('tierz')) return response;
        const tier = await response.json();
        for (const {status} of tier.nodes ?? []) if (status) { %s }
        return Response.json(tier);
      })(window.fetch))''' % statements)
    return page


def test_an_overflowing_receive_ring_is_a_finding():
    """tests/nics/tails_test.py shows that a server reports the overflow in this form."""
    page = page_with('status.ring_overflow = {worker: 3, dropped_frames: 7};')
    page.wait_for_text('#findings', 'The receive ring of worker 3 on n1 overflows', '7 frames')


def test_a_saturated_worker_beside_idle_ones_is_a_finding():
    """router_test.cc shows that a server reports the imbalance and the routes in this form."""
    page = page_with('''status.imbalance = {saturated_worker: 3, idle_workers: 2};
                        status.route_saturations = [0, Date.now(), 9, 0];''')
    page.wait_for_text('#findings', 'Worker 3 on n1 is saturated while 2 workers are idle')
    page.wait_for_text('#findings', 'Routes have saturated worker 1 on n1')
    page.wait_for_text('#findings', 'raise connections_per_peer')


def test_a_link_with_refused_interest_is_a_finding():
    """tests/links/refused_interest_test.py shows that a server reports its links in this form."""
    page = page_with('Object.assign(status.links_with_refused_interest, {leaf: 2, engine: 1});')
    page.wait_for_text('#findings', 'n1 has ignored subscriptions on 2 leaf connections',
                       '1 storage engine link, so streams and consumers can miss messages')
    page.wait_for_text('#state', 'subscriptions ignored')


if __name__ == '__main__':
    nodes.main(globals())
