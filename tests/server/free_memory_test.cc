#include "control/server/placement/free_memory.hh"

#include "tests/support/scratch_folder.hh"

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

constexpr std::uint64_t mebibyte = 1024 * 1024;

std::string mib(std::uint64_t count) {
  return std::to_string(count * mebibyte) + "\n";
}

/// A folder with files of /proc and /sys as real machines have them.
class free_memories : public testing::Test {
 protected:
  void SetUp() override {
    add("proc/meminfo",
        "MemTotal:       16384000 kB\nMemFree:          102400 kB\nMemAvailable:    8388608 kB\n");
    add("proc/self/status", "Name:\twirebird\nVmSize:\t  102400 kB\nVmData:\t   51200 kB\n");
    add("proc/self/limits",
        "Limit                     Soft Limit           Hard Limit           Units     \n"
        "Max data size             unlimited            unlimited            bytes     \n"
        "Max address space         unlimited            unlimited            bytes     \n");
  }

  void add(const std::string& path, const std::string& text) {
    const std::filesystem::path file = root_ + "/" + path;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text;
  }
  /// Debian 12, Fedora, Ubuntu since 21.10: one hierarchy.
  void mount_v2(const std::string& group, const std::string& top) {
    add("proc/self/cgroup", "0::" + group + "\n");
    add("proc/self/mountinfo",
        "22 1 254:1 / / rw,relatime shared:1 - ext4 /dev/vda1 rw\n"
        "29 22 0:26 " +
            top + " /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n");
  }
  /// Amazon Linux 2, CentOS 7, some microVMs: a hierarchy per controller, and an empty one of v2.
  void mount_v1(const std::string& group, const std::string& top) {
    add("proc/self/cgroup",
        "9:name=systemd:/\n4:cpu,memory:" + group + "\n3:cpuset:/elsewhere\n0::/\n");
    add("proc/self/mountinfo",
        "32 23 0:29 / /sys/fs/cgroup rw,relatime - tmpfs tmpfs rw,mode=755\n"
        "35 32 0:32 / /sys/fs/cgroup/cpuset rw,relatime - cgroup cgroup rw,cpuset\n"
        "36 32 0:33 " +
            top +
            " /sys/fs/cgroup/memory rw,relatime - cgroup cgroup rw,cpu,memory\n"
            "42 32 0:39 / /sys/fs/cgroup/unified rw,relatime - cgroup2 cgroup2 rw\n");
  }
  [[nodiscard]] std::uint64_t found_mebi() const {
    return read_free_memory(root_).bytes / mebibyte;
  }
  [[nodiscard]] std::string bound_by() const { return read_free_memory(root_).bound_by; }

  const support::scratch_folder scratch_;
  const std::string root_ = scratch_.path();
};

TEST_F(free_memories, without_a_limit_it_is_what_the_machine_has) {
  EXPECT_EQ(found_mebi(), 8192U);
  EXPECT_EQ(bound_by(), "free memory");
  mount_v2("/user.slice", "/");
  add("sys/fs/cgroup/user.slice/memory.max", "max\n");
  add("sys/fs/cgroup/user.slice/memory.high", "max\n");
  add("sys/fs/cgroup/user.slice/memory.current", mib(4000));
  EXPECT_EQ(found_mebi(), 8192U);
}

TEST_F(free_memories, a_container_of_v2_has_its_limit) {
  mount_v2("/", "/");
  add("sys/fs/cgroup/memory.max", mib(256));
  add("sys/fs/cgroup/memory.high", "max\n");
  add("sys/fs/cgroup/memory.current", mib(100));
  add("sys/fs/cgroup/memory.stat",
      "anon 1000\nfile " + mib(90) + "inactive_file " + mib(50) + "active_file " + mib(40));
  EXPECT_EQ(found_mebi(), 246U) << "file cache is free";
  EXPECT_EQ(bound_by(), "memory.max of the cgroup /");
  add("sys/fs/cgroup/memory.high", mib(200));
  EXPECT_EQ(found_mebi(), 190U) << "above it the kernel takes its time with everything";
}

TEST_F(free_memories, the_smallest_limit_on_the_way_up_counts) {
  mount_v2("/a/b/c", "/");
  add("sys/fs/cgroup/a/b/c/memory.max", mib(4000));
  add("sys/fs/cgroup/a/b/memory.max", mib(500));
  add("sys/fs/cgroup/a/memory.max", mib(1000));
  EXPECT_EQ(found_mebi(), 500U);
  EXPECT_EQ(bound_by(), "memory.max of the cgroup /a/b");
  add("sys/fs/cgroup/a/memory.current", mib(900));
  EXPECT_EQ(found_mebi(), 100U) << "others in the group have taken the rest";
  EXPECT_EQ(bound_by(), "memory.max of the cgroup /a");
}

TEST_F(free_memories, a_container_of_v1_has_its_limit_and_those_above_that_it_cannot_see) {
  mount_v1("/docker/0123", "/docker/0123");
  add("sys/fs/cgroup/memory/memory.limit_in_bytes", mib(400));
  add("sys/fs/cgroup/memory/memory.usage_in_bytes", mib(60));
  add("sys/fs/cgroup/memory/memory.stat", "inactive_file 0\nhierarchical_memory_limit " +
                                              mib(4000) + "total_inactive_file " + mib(20) +
                                              "total_active_file " + mib(30));
  EXPECT_EQ(found_mebi(), 390U);
  EXPECT_EQ(bound_by(), "memory.limit_in_bytes of the cgroup /");
  add("sys/fs/cgroup/memory/memory.stat", "hierarchical_memory_limit " + mib(300));
  EXPECT_EQ(found_mebi(), 240U);
}

TEST_F(free_memories, groups_of_v1_count_from_the_host_too) {
  mount_v1("/system.slice/wirebird.service", "/");
  add("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
  add("sys/fs/cgroup/memory/system.slice/memory.limit_in_bytes", mib(700));
  add("sys/fs/cgroup/memory/system.slice/wirebird.service/memory.limit_in_bytes",
      "9223372036854771712\n");
  EXPECT_EQ(found_mebi(), 700U);
}

TEST_F(free_memories, a_group_out_of_sight_counts_as_the_mount_shows_it) {
  mount_v2("/../../elsewhere", "/");
  add("sys/fs/cgroup/memory.max", mib(300));
  EXPECT_EQ(found_mebi(), 300U);
}

TEST_F(free_memories, half_of_what_ulimit_leaves_may_be_used) {
  add("proc/self/limits",
      "Max data size             unlimited            unlimited            bytes     \n"
      "Max address space         1073741824           unlimited            bytes     \n");
  EXPECT_EQ(found_mebi(), (1024 - 100) / 2U);
  EXPECT_EQ(bound_by(), "RLIMIT_AS");
}

TEST_F(free_memories, a_hidden_proc_leaves_what_the_kernel_says) {
  const free_memory found = read_free_memory(root_ + "/nowhere");
  EXPECT_GT(found.bytes, 0U);
  EXPECT_EQ(found.bound_by, "free memory without file cache");
}

TEST_F(free_memories, a_group_beside_the_mounted_one_counts_as_the_mount_shows_it) {
  mount_v2("/foo-bar", "/foo");
  add("sys/fs/cgroup/memory.max", mib(300));
  EXPECT_EQ(found_mebi(), 300U);
}

TEST(free_memory, this_machine_has_some) {
  const free_memory here = read_free_memory();
  EXPECT_GT(here.bytes, 64 * mebibyte);
  EXPECT_NE(here.bound_by, "");
}

}  // namespace
}  // namespace wirebird::agent
