# A test derives from a class of the room, which has no type information.
stream_test = executable('stream_test',
  'filter_test.cc', 'send_queue_model_test.cc', 'send_queue_test.cc', 'translating_filter_test.cc',
  'scheduler_test.cc',
  include_directories: root_include, cpp_args: test_args + ['-fno-rtti'],
  dependencies: [stream_dep, gtest_dep],
  override_options: in_test_groups)
test('stream', stream_test, suite: 'unit', timeout: 120)
