#include "dataplane/port/ethdev/lent_blocks.hh"

#include "dataplane/base/arena.hh"

#include <array>
#include <thread>

#include <gtest/gtest.h>

namespace wirebird::port::testing {
namespace {

TEST(lent_block, returns_to_the_arena_only_on_the_thread_that_lent_it) {
  constexpr std::size_t arena_bytes = std::size_t{1} << 20;
  arena memory(arena_bytes);
  lent_blocks loans(memory.prefer_front(arena_bytes));
  std::array<rte_mbuf, 3> carriers{};
  for (rte_mbuf& carrier : carriers) {
    buffer* const block = memory.take(2048);
    ASSERT_NE(block, nullptr);
    rte_mbuf_refcnt_set(&carrier, 1);
    loans.lend(slice(*block, block->bytes, 2048), carrier);
  }
  const auto free_as_driver = [](const rte_mbuf& carrier) {
    carrier.shinfo->free_cb(carrier.buf_addr, carrier.shinfo->fcb_opaque);
  };

  free_as_driver(carriers[0]);
  EXPECT_EQ(memory.blocks_in_use(), 2U);

  std::thread([&] {
    free_as_driver(carriers[1]);
    free_as_driver(carriers[2]);
  }).join();
  EXPECT_EQ(memory.blocks_in_use(), 2U);

  loans.collect_deferred();
  EXPECT_EQ(memory.blocks_in_use(), 0U);
  EXPECT_FALSE(loans.has_loans());
}

TEST(lent_block, is_cleared_only_after_its_last_reference) {
  arena memory(arena::block_bytes_max);
  lent_blocks loans(memory.prefer_front(arena::block_bytes_max), &memory);
  buffer* block = memory.take(2048);
  block->bytes[7] = 42;
  slice unacknowledged(*block, block->bytes, 2048);
  rte_mbuf carrier{};
  rte_mbuf_refcnt_set(&carrier, 1);
  loans.lend(unacknowledged, carrier);
  carrier.shinfo->free_cb(carrier.buf_addr, carrier.shinfo->fcb_opaque);
  EXPECT_EQ(unacknowledged.bytes()[7], 42);

  unacknowledged = slice();
  EXPECT_EQ(memory.blocks_in_use(), 0U);
  block = memory.take(2048);
  EXPECT_EQ(block->bytes[7], 0);
  EXPECT_EQ(block->home, &memory);
  memory.recycle(*block);
}

}  // namespace
}  // namespace wirebird::port::testing
