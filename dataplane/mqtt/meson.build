# The path of a PUBLISH comes first, so that it is compiled as one group.
mqtt_lib = static_library('mqtt',
  'packet_reader.cc', 'mqtt_client.cc', 'client_publisher.cc', 'answer_queue.cc',
  'client_subscriber.cc', 'message_copies.cc', 'mqtt_store.cc', 'stored_deliveries.cc',
  'mqtt_session.cc', 'session_consumers.cc', 'copy_matcher.cc', 'retained_messages.cc',
  'abandoned_sessions.cc', 'absent_sessions.cc', 'departed_login.cc', 'group_directory.cc',
  'group_member.cc', 'last_will.cc', 'mqtt_service.cc', 'request_inbox.cc', 'retained_catch_up.cc',
  'retained_reader.cc', 'session_groups.cc', 'session_handover.cc', 'session_opener.cc',
  'shared_group.cc', 'stored_deliveries_recovery.cc', 'stream_setup.cc', 'subscribe_job.cc',
  'import_queue.cc', 'import_quota.cc', 'server_quota.cc', 'will_transfer.cc',
  'imported_copies.cc',
  include_directories: root_include, cpp_args: packet_path_args + ['-fno-plt'],
  dependencies: [accounts_dep, login_dep], override_options: in_groups)
mqtt_dep = declare_dependency(link_with: mqtt_lib, dependencies: [accounts_dep, login_dep])
