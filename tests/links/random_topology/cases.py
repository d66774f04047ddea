"""Plans and subscriptions that have shown a fault. They survive changes of drawing.py."""

from .plan import Cluster, Plan, Rule, Subscription, Uplink

CASES = {
    'a_site_cluster_with_an_import_and_a_mapping': (
        Plan([Cluster(1), Cluster(2, {'B': Uplink(['c0n0', 'c0n0'])})],
             [Rule('service', ('B', 'pay'), ('A', 'pay'), [1]),
              Rule('mapping', ('B', 'old'), ('B', 'new'), [1])]),
        [Subscription(server, account, pattern, queue)
         for server in ('c1n0', 'c1n1') for account, pattern in (('A', 'pay.*'), ('B', 'new.*'))
         for queue in ('', 'q')]),
    'imports_at_both_ends': (
        Plan([Cluster(1), Cluster(1, {'A': Uplink(['c0n0']), 'B': Uplink(['c0n0'])})],
             [Rule('stream', ('A', 'news'), ('B', 'news'), [0, 1]),
              Rule('service', ('B', 'pay'), ('A', 'pay'), [0, 1])]),
        [Subscription(server, account, pattern, queue and queue + account)
         for server in ('c0n0', 'c1n0') for account in 'AB' for pattern in ('news.*', 'pay.*')
         for queue in ('', 'q')]),
    'a_site_that_dials_two_regions': (
        Plan([Cluster(1), Cluster(1), Cluster(2, {'A': Uplink(['c0n0', 'c1n0'])})]),
        [Subscription(server, 'A', 'plain.*', queue)
         for server in ('c0n0', 'c2n0', 'c2n1') for queue in ('', 'q')]),
    'one_member_in_two_regions_may_read': (
        Plan([Cluster(2), Cluster(2)]),
        [Subscription(server, 'A', 'plain.*', f'for-{reader}', server != reader)
         for server in ('c0n0', 'c0n1', 'c1n0', 'c1n1') for reader in ('c1n0', 'c1n1')]),
    'a_site_between_two_regions_has_a_site_of_its_own': (
        Plan([Cluster(1), Cluster(1), Cluster(2, {'A': Uplink(['c0n0', 'c1n0'])}),
              Cluster(1, {'A': Uplink(['c2n0'])})]),
        [Subscription(server, 'A', 'plain.*', queue)
         for server in ('c1n0', 'c3n0') for queue in ('', 'q')]),
    'groups_on_both_subjects_of_a_mapping': (
        Plan([Cluster(1), Cluster(1, {'A': Uplink(['c0n0'])})],
             [Rule('mapping', ('A', 'old'), ('A', 'new'), [0])]),
        [Subscription('c0n0', 'A', 'old.*', 'q'), Subscription('c0n0', 'A', 'new.*', 'r')]),
    'the_member_that_may_read_is_behind_a_site_that_refuses': (
        Plan([Cluster(1), Cluster(2, {'A': Uplink(['c0n0', 'c0n0'])}),
              Cluster(1, {'A': Uplink(['c1n0'])})]),
        [Subscription(server, 'A', 'plain.*', queue, server == 'c1n1')
         for server in ('c1n1', 'c2n0') for queue in 'qrs']),
    'a_refused_job_goes_up_from_a_site_that_imports_its_subject': (
        Plan([Cluster(1), Cluster(1, {'A': Uplink(['c0n0']), 'B': Uplink(['c0n0'])}),
              Cluster(1, {'B': Uplink(['c1n0'])})],
             [Rule('stream', ('A', 'news'), ('B', 'news'), [1])]),
        [Subscription(server, 'B', 'news.*', queue, server == 'c2n0')
         for server in ('c0n0', 'c2n0') for queue in ('', 'q', 'r', 's')]),
    'members_on_a_subject_that_their_site_maps': (
        Plan([Cluster(1), Cluster(2, {'A': Uplink(['c0n0', 'c0n0'])}),
              Cluster(1, {'A': Uplink(['c0n0'])})],
             [Rule('mapping', ('A', 'old'), ('A', 'new'), [1])]),
        [*(Subscription(server, 'A', 'old.*', queue)
           for server in ('c1n0', 'c1n1', 'c2n0') for queue in 'qr'),
         Subscription('c1n1', 'A', 'new.*', 's')]),
    'members_on_a_subject_that_their_hub_maps': (
        Plan([Cluster(1), Cluster(1, {'A': Uplink(['c0n0'])}), Cluster(1, {'A': Uplink(['c1n0'])})],
             [Rule('mapping', ('A', 'old'), ('A', 'new'), [0])]),
        [Subscription(server, 'A', 'old.*', queue, server == 'c2n0')
         for server in ('c0n0', 'c2n0') for queue in 'qrs']),
    'a_refused_job_returns_from_a_site_with_deny_exports': (
        Plan([Cluster(1), Cluster(2, {'A': Uplink(['c0n0', 'c0n0'], up='plain')}),
              Cluster(1, {'A': Uplink(['c0n0'])})]),
        [Subscription(server, 'A', 'plain.*', queue, server != 'c2n0')
         for server in ('c1n0', 'c1n1', 'c2n0') for queue in 'qr']),
}
