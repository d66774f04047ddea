// Busy connections that read several blocks at once.
#include "dataplane/sockets/limits.hh"
#include "tests/sockets/world.hh"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::sockets {
namespace {

constexpr std::size_t block_bytes = arena::block_bytes_max;

/// A busy publisher on a socket pair, which holds about three blocks and has no timer of TCP.
class busy_scene {
 public:
  explicit busy_scene(std::size_t arena_bytes = 64 * 1024 * 1024) : w(arena_bytes) {
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends_.data()), 0);
    w.transport.admit(w, precedence::first, {ends_[0], {}}, w.now());
    recorder& session = w.last();
    session.reader = [this, &session](slice_queue& unread) {
      longest_ = std::max(longest_, unread.size());
      w.tasks.clock.spend(duration(ns_per_kib * unread.size() / 1024));
      if (takes) session.take(unread, unread.size());
    };
  }
  ~busy_scene() { ::close(ends_[1]); }
  busy_scene(const busy_scene&) = delete;
  busy_scene& operator=(const busy_scene&) = delete;

  /// Fills the socket ten times. returns: the most bytes that the handler was offered at once.
  std::size_t longest_offer() {
    longest_ = 0;
    for (int i = 0; i < 10; ++i) {
      const std::string_view rest = std::string_view(text_).substr(written_);
      const ssize_t count = ::write(ends_[1], rest.data(), rest.size());
      if (count > 0) written_ += static_cast<std::size_t>(count);
      w.run();
    }
    return longest_;
  }
  [[nodiscard]] bool is_intact() const {
    return w.handlers.front()->received == std::string_view(text_).substr(0, written_);
  }

  world w;
  std::size_t ns_per_kib = 0;
  bool takes = true;

 private:
  std::array<int, 2> ends_{};
  std::string text_ = pattern(8'000'000);
  std::size_t written_ = 0;
  std::size_t longest_ = 0;
};

TEST(long_reads, fill_several_blocks_in_order_and_return_them) {
  busy_scene scene;
  const std::size_t longest = scene.longest_offer();
  EXPECT_GT(longest, 2 * block_bytes);
  EXPECT_LE(longest, read_blocks_max * block_bytes);
  EXPECT_TRUE(scene.is_intact());
  EXPECT_EQ(scene.w.memory.blocks_in_use(), 0U);
}

TEST(long_reads, stop_while_a_quiet_client_is_active) {
  busy_scene scene;
  ASSERT_GT(scene.longest_offer(), block_bytes);
  client quiet = scene.w.connect();
  ASSERT_EQ(quiet.write("PING"), 4U);
  ASSERT_TRUE(scene.w.run_until([&] { return scene.w.last().received == "PING"; }));
  EXPECT_LE(scene.longest_offer(), block_bytes);
  scene.w.skip(stream::policy::active_time);
  EXPECT_GT(scene.longest_offer(), block_bytes);
  EXPECT_TRUE(scene.is_intact());
}

TEST(long_reads, stay_within_the_quantum) {
  busy_scene scene;
  scene.ns_per_kib = 3200;  // the quantum is 100 KiB
  const std::size_t longest = scene.longest_offer();
  EXPECT_GT(longest, block_bytes);
  EXPECT_LE(longest, 100 * 1024);
  EXPECT_TRUE(scene.is_intact());
}

TEST(long_reads, stay_within_the_bound_on_unread_bytes) {
  busy_scene scene;
  ASSERT_GT(scene.longest_offer(), block_bytes);
  scene.takes = false;
  EXPECT_LT(scene.longest_offer(), unread_bytes_max + block_bytes);
}

TEST(long_reads, need_room_in_the_budget_for_unread_bytes) {
  busy_scene scene(4 * 1024 * 1024);
  EXPECT_EQ(scene.longest_offer(), block_bytes);
}

TEST(long_reads, use_the_blocks_that_a_nearly_dry_arena_has) {
  busy_scene scene;
  std::vector<slice> hog;
  while (buffer* block = scene.w.memory.take(block_bytes))
    hog.emplace_back(*block, block->bytes, block->capacity);
  hog.resize(hog.size() - 2);
  EXPECT_EQ(scene.longest_offer(), 2 * block_bytes);
  EXPECT_TRUE(scene.is_intact());
}

}  // namespace
}  // namespace wirebird::sockets
