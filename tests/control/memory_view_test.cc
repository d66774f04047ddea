#include "control/daemon/plane/memory_view.hh"

#include "control/daemon/plane/snapshot.hh"
#include "tests/control/frozen_memory.hh"

#include <chrono>
#include <cstdint>
#include <cstring>
#include <future>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

namespace wirebird::control {
namespace {

namespace plane = protocol::plane;

TEST(memory_view, memory_of_version_1_is_read) {
  frozen_memory memory;
  memory.put_row(0, 2, 5);
  const memory_view view(memory.descriptor());
  ASSERT_EQ(view.error(), "");
  const snapshot seen = snapshot::take(view, {.open = true, .closed = true});
  EXPECT_EQ(seen.server.server_id, "NAME");
  EXPECT_EQ(seen.server.port, 4222);
  EXPECT_EQ(seen.counter("broker.in_msgs"), 7);
  EXPECT_EQ(seen.counter("broker.out_msgs"), 9);
  EXPECT_EQ(seen.counter("broker.unheard_of"), 0);
  ASSERT_EQ(seen.connections.size(), 1);
  EXPECT_EQ(seen.connections[0].cid, 5);
  EXPECT_EQ(seen.connections[0].in_msgs, 11);
  EXPECT_EQ(seen.connections[0].name.view(), "bob");
  EXPECT_TRUE(seen.closed.empty()) << "this wirebird has no such section";
}

TEST(memory_view, longer_and_shorter_records_are_read) {
  frozen_memory longer(1024, 64);
  longer.put_row(1, 2, 6);
  const memory_view of_longer(longer.descriptor());
  EXPECT_EQ(snapshot::take(of_longer, {.open = true}).connections.at(0).cid, 6);

  frozen_memory shorter(64);
  shorter.put64(frozen_memory::rows_at, 2);
  shorter.put64(frozen_memory::rows_at + 8, 7);
  shorter.put64(frozen_memory::worker_at + 16, 1);
  const memory_view of_shorter(shorter.descriptor());
  const auto rows = snapshot::take(of_shorter, {.open = true}).connections;
  ASSERT_EQ(rows.size(), 1);
  EXPECT_EQ(rows[0].cid, 7);
  EXPECT_EQ(rows[0].name.view(), "");
}

TEST(memory_view, row_that_a_worker_writes_is_left_out) {
  frozen_memory memory;
  memory.put_row(0, 2, 5);
  memory.put_row(1, 3, 6);
  const memory_view view(memory.descriptor());
  EXPECT_EQ(snapshot::take(view, {.open = true}).connections.size(), 1);
}

TEST(memory_view, reader_waits_for_settings_that_are_being_written) {
  frozen_memory memory;
  memory.put64(frozen_memory::settings_at, 3);
  EXPECT_EQ(memory_view(memory.descriptor(), 2).settings(), "") << "the wait is bounded";
  const int file = memory.descriptor();
  const memory_view view(dup(file), 60'000);
  auto text = std::async(std::launch::async, [&view] { return view.settings(); });
  EXPECT_EQ(text.wait_for(std::chrono::milliseconds(20)), std::future_status::timeout);
  const std::uint64_t finished = 4;
  EXPECT_EQ(pwrite(file, &finished, sizeof finished, frozen_memory::settings_at), 8);
  EXPECT_EQ(settings::parse(text.get()).server_id, "NAME");
  close(file);
}

TEST(memory_view, moved_connection_is_shown_once) {
  frozen_memory memory;
  memory.put_row(0, 2, 5);
  memory.put_row(1, 2, 5);
  const memory_view view(memory.descriptor());
  EXPECT_EQ(snapshot::take(view, {.open = true}).connections.size(), 1);
}

TEST(memory_view, clients_beyond_the_lowest_ids_are_only_counted) {
  frozen_memory memory;
  std::size_t index = 0;
  for (const std::uint64_t id : {9U, 4U, 7U, 4U}) memory.put_row(index++, 2, id);
  const auto found = memory_view(memory.descriptor()).connections(2, [] {});
  ASSERT_EQ(found.rows.size(), 2);
  EXPECT_EQ(found.rows[0].cid, 4);
  EXPECT_EQ(found.rows[1].cid, 7);
  EXPECT_EQ(found.omitted_clients, 1);
}

TEST(memory_view, wrong_header_is_refused_with_a_reason) {
  const auto error_with = [](std::size_t at, std::uint32_t value) {
    frozen_memory memory;
    memory.put32(at, value);
    return memory_view(memory.descriptor()).error();
  };
  EXPECT_NE(error_with(0, 1), "");                     // magic
  EXPECT_NE(error_with(8, 2), "");                     // version
  EXPECT_NE(error_with(16, 1000), "");                 // sections
  EXPECT_NE(error_with(20, 8), "");                    // entries too short
  EXPECT_NE(error_with(32 + 8, 1 << 20), "");          // offset of the first section
  EXPECT_NE(error_with(32 + 8, 1027), "");             // not aligned
  EXPECT_NE(error_with(32 + 16, 0), "");               // stride
  EXPECT_NE(error_with(32 + 24 + 4, 0x7fffffff), "");  // count
}

TEST(memory_view, empty_and_invalid_descriptors_are_refused) {
  EXPECT_NE(memory_view(memfd_create("empty", MFD_CLOEXEC)).error(), "");
  EXPECT_NE(memory_view(-1).error(), "");
}

}  // namespace
}  // namespace wirebird::control
