#!/usr/bin/env python3
"""No minority of a cluster elects a leader. quorum_comparison.py has many more layouts."""

from tests.engine import engines
from tests.engine.quorum import Deployment
from tests.harness import WIREBIRD, expect, folder, newest


def test_half_of_a_cluster_has_no_quorum_when_new_restarted_or_with_a_replaced_disk():
    cluster = Deployment([WIREBIRD] * 4, 'all')
    expect(cluster.start_until(cluster.has_quorum), 3)
    cluster.complete()
    cluster.wait_for_size()
    cluster.stop()
    cluster.stores[1] = folder()
    cluster.start(0, 1)
    assert not cluster.has_quorum(), cluster.meta_groups()


def expect_that_two_nodes_wait_for_a_third(cluster):
    cluster.wait_until_all_are_counted()
    expect([(each.get('leader'), each['cluster_size']) for each in cluster.meta_groups()],
           2 * [(None, 3)])


def test_a_nats_server_does_not_lead_with_half_of_a_mixed_cluster():
    cluster = Deployment([newest()] + [WIREBIRD] * 3, 'peers')
    cluster.start(0, 1)
    expect_that_two_nodes_wait_for_a_third(cluster)


def test_a_nats_server_does_not_lead_with_half_of_the_stores_beside_a_node_without_storage():
    cluster = Deployment([newest()] + [WIREBIRD] * 4, 'peers', without_storage=[2])
    cluster.start(0, 1, 2)
    cluster.wait_until_all_are_counted()
    groups = cluster.meta_groups()
    assert all(each['cluster_size'] > 2 and not each.get('leader') for each in groups), groups
    cluster.complete()


def test_each_node_without_storage_counts_once_whatever_its_name():
    cluster = Deployment([WIREBIRD] * 5, 'all', without_storage=[0, 1, 4], suffix='-wirebird')
    expect(cluster.start_until(cluster.has_quorum), 5)
    cluster.complete()


def test_discovery_forms_a_cluster_of_two_only_if_it_finds_no_more():
    larger = Deployment([WIREBIRD] * 5, 'discovery')
    larger.start(0, 1)
    Deployment([WIREBIRD] * 2, 'discovery').complete()
    expect_that_two_nodes_wait_for_a_third(larger)


def test_a_complete_cluster_forms_although_routes_has_one_more_name_for_it():
    Deployment([WIREBIRD] * 3, 'both').complete()
    Deployment([WIREBIRD] * 3, 'both', without_storage=[0]).complete()


def test_a_node_that_gains_storage_counts_once():
    cluster = Deployment([WIREBIRD] * 4, 'peers', without_storage=[1])
    cluster.start(0, 1)
    cluster.wait_until_all_are_counted()
    cluster.running.pop(1).stop()
    cluster.stores[1] = folder()
    cluster.start(1)
    expect_that_two_nodes_wait_for_a_third(cluster)


if __name__ == '__main__':
    engines.main(globals())
