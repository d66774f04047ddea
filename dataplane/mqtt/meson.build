# The path of a PUBLISH comes first, so that it is compiled as one group.
mqtt_sources = [
  'packet_reader.cc', 'mqtt_client.cc', 'client_publisher.cc', 'answer_queue.cc',
  'client_subscriber.cc', 'message_copies.cc', 'mqtt_store.cc', 'stored_deliveries.cc',
  'delivery_order.cc', 'delivery_budget.cc', 'consumer_feed.cc', 'backlog_turns.cc',
  'client_publisher_release.cc',
]
# No load spends noticeable time in these files. See `cold_args` in the root's meson.build.
mqtt_cold_sources = [
  'mqtt_session.cc', 'session_consumers.cc', 'copy_matcher.cc', 'retained_messages.cc',
  'abandoned_sessions.cc', 'absent_sessions.cc', 'departed_login.cc', 'group_directory.cc',
  'group_member.cc', 'last_will.cc', 'mqtt_service.cc', 'request_inbox.cc', 'retained_catch_up.cc',
  'retained_reader.cc', 'session_groups.cc', 'session_handover.cc', 'session_opener.cc',
  'shared_group.cc', 'stored_deliveries_retained.cc', 'stream_setup.cc', 'subscribe_job.cc',
  'import_queue.cc', 'import_quota.cc', 'server_quota.cc', 'will_keys.cc', 'imported_copies.cc',
  'consumer_check.cc', 'lost_servers.cc', 'mqtt_session_will.cc', 'suspended_filters.cc',
  'retained_index.cc',
]
mqtt_target = {'include_directories': root_include, 'dependencies': [accounts_dep, login_dep],
  'override_options': as_one_unit}
mqtt_args = packet_path_args + ['-fno-plt'] + fuzzer_guide_args
cold_objects = not is_release ? [] : static_library('mqtt_cold', mqtt_cold_sources,
  cpp_args: mqtt_args + cold_args, kwargs: mqtt_target).extract_all_objects(recursive: false)
mqtt_lib = static_library('mqtt', mqtt_sources, is_release ? [] : mqtt_cold_sources,
  objects: cold_objects, cpp_args: mqtt_args, kwargs: mqtt_target)
mqtt_dep = declare_dependency(link_with: mqtt_lib, dependencies: [accounts_dep, login_dep])
