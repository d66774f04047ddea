#include "control/server/control_link/status_memory.hh"

#include "protocol/plane/memory_layout.hh"

#include <cstddef>

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

namespace wirebird::agent {
namespace {

namespace plane = protocol::plane;

TEST(status_memory, other_processes_cannot_write) {
  const status_memory memory(
      {.workers = 2, .counter_names = "a.b\nc.d\n", .connections = 4, .closed = 2});
  ASSERT_EQ(memory.error(), 0);
  EXPECT_EQ(mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, memory.descriptor(), 0),
            MAP_FAILED);
  EXPECT_EQ(write(memory.descriptor(), "x", 1), -1);
  EXPECT_NE(ftruncate(memory.descriptor(), 0), 0);
}

TEST(status_memory, shares_of_workers_do_not_overlap) {
  const status_memory memory(
      {.workers = 2, .counter_names = "a.b\nc.d\n", .connections = 4, .closed = 2});
  const worker::status_area first = memory.share(0);
  const worker::status_area second = memory.share(1);
  EXPECT_EQ(first.counter_count, 2);
  EXPECT_GE(second.record - first.record, std::ptrdiff_t{sizeof(plane::worker_record)});
  EXPECT_GE(second.counters - first.counters, 16);
  EXPECT_EQ(second.rows - first.rows, std::ptrdiff_t{4 * plane::row_stride});
  EXPECT_EQ(second.closed_rows.data(), first.closed_rows.data() + first.closed_rows.size());
  EXPECT_EQ(second.closed, first.closed);
}

}  // namespace
}  // namespace wirebird::agent
