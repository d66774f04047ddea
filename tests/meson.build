gmock_dep = dependency('gmock')
# Tests may throw and may use RTTI; they keep our -march so that inline code agrees with the rooms.
# They wait more than they compute, so their compile time counts most.
test_args = off_path_args + (get_option('optimization') in ['2', '3', 's'] ? ['-O0'] : [])
# GCC warns of shadowed names. clang also means names that lie in another file of the same group.
if cpp.get_id() == 'clang'
  test_args += '-Wno-shadow'
endif
# GCC suspects each reference from a helper that gets a temporary. ASan finds the dangling ones.
reference_args = cpp.get_id() == 'gcc' ? ['-Wno-dangling-reference'] : []
test_args += reference_args
# Smaller groups than a room's, so that a change of one test compiles soon. A release build is
# mostly compiled whole, and GCC needs only half as much time again for three times the files.
in_small_groups = get_option('group_size') == 1 ? [] : ['unity=on', 'unity_size=4']
in_test_groups = in_small_groups
if is_release and get_option('group_size') > 1
  in_test_groups = ['unity=on', 'unity_size=24']
endif

# GoogleTest with a main() that fails if a filter selects nothing.
gtest_without_main_dep = dependency('gtest', main: false)
gtest_dep = declare_dependency(dependencies: gtest_without_main_dep,
  link_with: static_library('test_main', 'support/test_main.cc', include_directories: root_include,
    cpp_args: test_args, dependencies: gtest_without_main_dep,
    override_options: 'b_sanitize=none'))

# Python tests import from the root of the repository.
python_path = {'PYTHONPATH': meson.project_source_root()}

# The oldest nats-server. It may be downloaded during the build; tests skip while it is missing.
oracle_path = run_command('../tools/lib/oracle', check: true).stdout().strip()

subdir('sim')
subdir('support')
subdir('protocol')
subdir('base')
subdir('port')
subdir('net')
subdir('stream')
subdir('tcp')
subdir('bypass')
subdir('sockets')
subdir('crossing')
subdir('steering')
subdir('broker')
subdir('relay')
subdir('worker')
subdir('server')
subdir('simulator')
subdir('control')
subdir('harness')
subdir('accounts')
subdir('links')
subdir('config')
subdir('released')
subdir('monitoring')
subdir('auth')
subdir('jwt')
subdir('websocket')
subdir('s2')
subdir('nics')
subdir('local')
subdir('proxy')
subdir('perf')
subdir('client')
subdir('system')
subdir('engine')
subdir('mqtt')
subdir('differential')
subdir('faults')
subdir('cluster')
subdir('fleet')
subdir('conformance')
subdir('transports')
subdir('tls')
subdir('resolver')
subdir('ends')
subdir('topology')
subdir('compatibility')
subdir('examples')
subdir('packaging')
subdir('docs')
subdir('short')

subdir('lint')
if get_option('fuzzers')
  subdir('fuzz')
endif
