base_sources = files(
  'address.cc', 'arena.cc', 'check.cc', 'checksum.cc', 'plain_frame_pool.cc', 'siphash.cc',
  'timer_wheel.cc', 'worker_loads.cc')
base_lib = static_library('base', base_sources,
  include_directories: root_include, cpp_args: packet_path_args + fuzzer_check_args,
  override_options: in_groups)
# `new` throws where there is no memory, so it is built with exceptions.
heap_lib = static_library('heap', 'heap.cc',
  include_directories: root_include, cpp_args: march_args + fuzzer_check_args,
  override_options: in_groups)
base_dep = declare_dependency(link_with: [base_lib, heap_lib], include_directories: root_include)

# Each installed program checks the CPU before any code for `march` runs.
cpu_level = 1
foreach macro : ['__SSE4_2__', '__AVX2__', '__AVX512VL__']
  cpu_level += cpp.get_define(macro, args: march_args) == '' ? 0 : 1
endforeach
cpu_check_dep = declare_dependency()
if cpu_level > 1
  cpu_check_dep = declare_dependency(link_whole: static_library('cpu_check', 'cpu_check.cc',
    cpp_args: ['-march=x86-64', '-DWIREBIRD_CPU_LEVEL=@0@'.format(cpu_level)],
    override_options: ['b_lto=false', 'b_sanitize=none']))
endif
