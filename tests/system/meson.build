# The real binary with real clients. One program; each test below picks a transport of it by name.
# The program itself is never sanitised: it judges, and it must keep a fast broker busy.
nats_dep = dependency('libnats', required: false)
system_oracle = find_program('nats-server', dirs: ['/usr/sbin'], required: false)
system_binary = is_variable('wirebird_exe')

# Of everything here only this is for ThreadSanitizer, which cannot look into DPDK's libraries.
threads_suite = get_option('b_sanitize') == 'thread' ? ['tsan'] : []

# What one client sees alone, and how a log interleaves with it, is no matter of threads' memory.
# Answers of the system account come from wirebird-control, which is not built for this.
threads_leave_out = get_option('b_sanitize') != 'thread' ? '' \
  : ':-*/protocol.*:*/start.*:*/command_line.*:*/operating.*:*system_account*'

if nats_dep.found() and (system_binary or system_oracle.found())
  system_test = executable('system_test',
    'af_xdp_test.cc', 'auth_test.cc', 'back_pressure_test.cc', 'card_test.cc',
    'child_publisher.cc', 'delivery_test.cc', 'drop_in_test.cc', 'failure_test.cc',
    'kernel_socket.cc', 'log_test.cc', 'main.cc', 'node_test.cc', 'operating_test.cc',
    'options_test.cc', 'other_network.cc', 'process_test.cc', 'protocol_test.cc', 'queue_test.cc',
    'reload_test.cc', 'request_test.cc', 'scale_test.cc', 'shared_address_test.cc',
    'slow_consumer_test.cc', 'start_test.cc', 'system_test.cc',
    broker_support, client_support, dialect_table,
    '../sim/numbered_messages.cc',
    dependencies: [process_faults_dep, gmock_dep, nats_dep, threads_dep],
    include_directories: root_include,
    cpp_args: test_args,
    override_options: ['b_sanitize=none'] + in_test_groups)

  system_environment = environment(python_path)
  system_environment.set('WIREBIRD_NODE_TESTS', meson.current_source_dir() / 'node')
  system_environment.set('WIREBIRD_SANITISED',
    get_option('b_sanitize') == 'none' ? 'no' : 'yes')

  if system_oracle.found()
    system_environment.set('WIREBIRD_ORACLE', oracle_path)
  endif
  system_environment.set('LSAN_OPTIONS', 'print_suppressions=0:suppressions='
    + meson.current_source_dir() / 'leaks.supp')

  if system_binary
    system_environment.set('WIREBIRD_BINARY', wirebird_exe.full_path())
    # Behind a translated address nothing is new to the broker but the path: unsanitised is enough.
    foreach transport : ['kernel', 'tap', 'af_xdp'] \
        + (get_option('b_sanitize') == 'none' ? ['nat'] : [])
      test('system_' + transport, system_test,
        args: '--gtest_filter=*/' + transport,
        env: system_environment,
        depends: wirebird_exe,
        suite: ['system', transport],
        timeout: 600)
    endforeach
    if have_port
      system_environment.set('WIREBIRD_VHOST_SWITCH', vhost_switch.full_path())
      test('system_virtio_user', system_test,
        args: '--gtest_filter=*/virtio_user',
        env: system_environment,
        depends: [wirebird_exe, vhost_switch],
        suite: ['system', 'virtio_user'],
        timeout: 600)
    endif
    # A virtual machine with emulated cards computes every instruction, and has no AVX-512: the
    # build must say so. `tools/soak cards` plays the same with full loads.
    if march in ['x86-64-v2', 'x86-64-v3'] and get_option('b_sanitize') == 'none'
      cards_environment = system_environment
      cards_environment.set('WIREBIRD_MACHINE', meson.project_source_root() / 'tests/machine')
      cards_environment.set('WIREBIRD_SMALL_LOADS', 'yes')
      foreach card : ['virtio', 'virtio_2_queues', 'e1000e', 'vmxnet3']
        test('system_' + card, system_test,
          args: '--gtest_filter=*/' + card,
          env: cards_environment,
          depends: wirebird_exe,
          suite: ['system', 'cards'],
          timeout: 900)
      endforeach
      # The short form for CI: cases about the NIC itself, and one suite with traffic.
      test('system_emulated_nic', system_test,
        args: '--gtest_filter=*card.*/virtio_2_queues:*/vlan.*/virtio:*/request.*/virtio',
        env: cards_environment, depends: wirebird_exe, suite: ['system', 'cards'], timeout: 300)
    endif
    # The tests of the start and the command line do not use the rings.
    # ThreadSanitizer's shadow of each new mapping would count as a leak in the tests of memory.
    shm_environment = system_environment
    shm_environment.set('WIREBIRD_WORKERS', '2')
    test('system_shm_2_workers', system_test,
      args: '--gtest_filter=*/shm' + threads_leave_out
        + (threads_leave_out == '' ? ':-*/start.*:*/command_line.*' : ':*/churn.*:*/scale.*'),
      env: shm_environment,
      depends: wirebird_exe,
      suite: ['system', 'workers', 'shm'] + threads_suite,
      timeout: 600)
    # All of it; four sanitised ones on two cores only cost time, except where it is their threads
    # that are looked at.
    worker_counts = {'none': ['2', '4'], 'thread': ['4']}
    foreach workers : worker_counts.get(get_option('b_sanitize'), ['2'])
      several_workers_environment = system_environment  # a copy
      several_workers_environment.set('WIREBIRD_WORKERS', workers)
      is_on_ipv6 = workers == '4' or get_option('b_sanitize') != 'none'
      several_workers_environment.set('WIREBIRD_IPV6', is_on_ipv6 ? 'yes' : '')
      # Two workers send without io_uring; one and four use it.
      several_workers_environment.set('WIREBIRD_NO_IO_URING', workers == '2' ? 'yes' : '')
      # An AF_XDP port has one queue, so the second worker sends and receives by the first one's.
      has_spare_queue = workers == '2' and get_option('b_sanitize') == 'none'
      foreach transport : ['kernel', 'tap'] + (has_spare_queue ? ['af_xdp'] : [])
        test('system_' + transport + '_' + workers + '_workers', system_test,
          args: '--gtest_filter=*/' + transport + threads_leave_out,
          env: several_workers_environment,
          depends: wirebird_exe,
          suite: ['system', 'workers', transport] + (transport == 'kernel' ? threads_suite : []),
          timeout: 600)
      endforeach
    endforeach
  endif
  # The judges are judged: what they ask for is what the server that we replace does.
  if system_oracle.found()
    test('system_oracle', system_test,
      args: '--gtest_filter=*/oracle',
      env: system_environment,
      suite: ['system', 'oracle'],
      timeout: 600)
  endif
endif
