# Routes, leaf nodes and gateways between real servers, Wirebird and nats-server.
foreach name : ['gateway_protocol', 'gateways', 'leaf_links', 'leaf_nodes', 'leaf_protocol',
  'random_topology', 'dead_peers', 'first_interest', 'newest_protocol', 'compression',
  'leaf_proxy', 'route_flow', 'order', 'back_pressure', 'addresses', 'refused_routes',
  'refused_messages', 'placement', 'many_groups', 'queue_policies', 'returned_jobs',
  'refused_interest', 'many_publishers', 'member_search']
  test('links_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe, client_exe],
    suite: ['system', 'links'], timeout: 300)
endforeach
