# Nodes of a cluster and their peers: raw ones, Debian's nats-server, and newer releases below
# build/peers (tools/setup peers). Like the system tests never sanitised itself.
if nats_dep.found() and (system_binary or system_oracle.found())
  cluster_test = executable('cluster_test',
    'advertise_test.cc', 'balancer_test.cc', 'gossip_test.cc', 'handshake_test.cc',
    'interest_test.cc', 'jetstream_test.cc', 'link_test.cc', 'main.cc', 'members_test.cc',
    'mesh.cc', 'messages_test.cc', 'mixed_test.cc', 'node.cc', 'partition_test.cc',
    'random_interest.cc', 'replacement_test.cc', 'route_peer.cc', 'route_test.cc', 'swarm_test.cc',
    'system_account_test.cc',
    broker_support, client_support,
    dependencies: [process_faults_dep, gmock_dep, nats_dep, threads_dep],
    include_directories: root_include,
    cpp_args: test_args,
    override_options: ['b_sanitize=none'] + in_test_groups)

  cluster_environment = system_environment  # a copy
  if system_binary
    cluster_environment.set('WIREBIRD_BINARY', wirebird_exe.full_path())
  endif
  cluster_environment.set('WIREBIRD_PEERS', meson.project_source_root() / 'build/peers')
  foreach where : (system_oracle.found() ? ['oracle'] : []) \
      + (system_binary ? ['kernel', 'tap'] : [])
    test('cluster_' + where, cluster_test,
      args: '--gtest_filter=*' + where,  # also first_kernel and the like
      env: cluster_environment,
      depends: system_binary ? [wirebird_exe, control_exe] : [],
      suite: ['system', 'cluster', where],
      timeout: 300)
  endforeach
endif
