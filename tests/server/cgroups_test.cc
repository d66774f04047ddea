#include "control/server/placement/cgroups.hh"

#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>
#include <unistd.h>

namespace wirebird::agent {
namespace {

/// The /proc and /sys of another machine.
class recorded_machine : public testing::Test {
 protected:
  void SetUp() override { std::filesystem::create_directories(root_); }
  void TearDown() override { std::filesystem::remove_all(root_); }
  void write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text;
  }

  std::string root_ = testing::TempDir() + "cgroups." + std::to_string(getpid());
};

TEST_F(recorded_machine, without_groups_has_no_quota) {
  EXPECT_FALSE(cpu_quota(root_));
  write("/proc/self/cgroup", "0::/\n");
  write("/proc/self/mountinfo", "24 1 0:21 / /proc rw - proc proc rw\n");
  EXPECT_FALSE(cpu_quota(root_));
}

TEST_F(recorded_machine, of_version_2_is_limited_by_the_least_quota_above_us) {
  write("/proc/self/cgroup", "0::/system.slice/broker.service\n");
  write("/proc/self/mountinfo",
        "30 23 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n");
  write("/sys/fs/cgroup/system.slice/broker.service/cpu.max", "max 100000\n");
  EXPECT_FALSE(cpu_quota(root_));
  write("/sys/fs/cgroup/system.slice/cpu.max", "250000 100000\n");
  EXPECT_EQ(cpu_quota(root_), 2.5);
  write("/sys/fs/cgroup/system.slice/broker.service/cpu.max", "50000 100000\n");
  EXPECT_EQ(cpu_quota(root_), 0.5);
}

TEST_F(recorded_machine, of_version_1_is_limited_within_a_container_too) {
  write("/proc/self/cgroup", "4:cpu,cpuacct:/docker/abc\n3:memory:/docker/abc\n0::/\n");
  write("/proc/self/mountinfo",
        "40 23 0:30 /docker/abc /sys/fs/cgroup/cpu,cpuacct ro - cgroup cgroup rw,cpu,cpuacct\n"
        "41 23 0:31 /docker/abc /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n");
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1\n");
  EXPECT_FALSE(cpu_quota(root_));
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "300000\n");
  EXPECT_EQ(cpu_quota(root_), 3.0);
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "1\n");
  const auto memory = own_cgroups("memory", root_);
  ASSERT_EQ(memory.size(), 1U);
  EXPECT_EQ(memory[0].folder, root_ + "/sys/fs/cgroup/memory");
  EXPECT_FALSE(memory[0].is_v2);
}

TEST_F(recorded_machine, strips_the_mounted_group_only_where_it_is_a_whole_name) {
  const auto name_of = [this](const std::string& own) {
    write("/proc/self/cgroup", "0::" + own + "\n");
    const auto found = own_cgroups("cpu", root_);
    return found.empty() ? "none" : found.front().name;
  };
  write("/proc/self/mountinfo", "30 23 0:26 /foo /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n");
  write("/sys/fs/cgroup/bar/cpu.max", "max 100000\n");
  for (const char* const out_of_sight : {"/foo-bar", "/foobar", "/bar", "/", "/fo", "/foo/../bar"})
    EXPECT_EQ(name_of(out_of_sight), "/") << out_of_sight;
  EXPECT_EQ(name_of("/foo"), "/");
  EXPECT_EQ(name_of("/foo/bar"), "/bar");
}

TEST_F(recorded_machine, leaves_out_groups_that_cannot_be_looked_up) {
  const std::string too_long(300, 'x');  // an error for root, too, unlike missing permissions
  write("/proc/self/cgroup", "0::/" + too_long + "\n");
  write("/proc/self/mountinfo", "30 23 0:26 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n");
  write("/sys/fs/cgroup/cpu.max", "150000 100000\n");
  EXPECT_EQ(cpu_quota(root_), 1.5);
}

}  // namespace
}  // namespace wirebird::agent
