#include "control/daemon/plane/refresher.hh"

#include "tests/control/frozen_memory.hh"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::control {
namespace {

namespace plane = protocol::plane;

/// A refresher, and a worker that writes when the test says so.
class refreshing : public testing::Test {
 protected:
  ~refreshing() override {
    close(wirebird_);
    close(writer_);
  }

  int open_link() {
    std::array<int, 2> ends{};
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, ends.data()), 0);
    wirebird_ = ends[1];
    return ends[0];
  }
  int open_memory() {
    frozen_memory memory;
    constexpr std::size_t worker_stride_at = 112;
    memory.put64(worker_stride_at, sizeof(plane::worker_record));
    const int made = memory.descriptor();
    writer_ = dup(made);
    return made;
  }
  /// returns: the number of the refresh that wirebird is asked for, or 0.
  [[nodiscard]] std::uint64_t asked() {
    std::array<char, 256> packet;
    const ssize_t size = recv(wirebird_, packet.data(), packet.size(), 0);
    if (size <= 0) return 0;
    const auto said =
        plane::message_view::parse(std::span(packet).first(static_cast<std::size_t>(size)));
    if (said) bits_ = said->number(plane::field_tag::wanted).value_or(0);
    return said ? said->number(plane::field_tag::number).value_or(0) : 0;
  }
  void write_word(std::size_t offset, std::uint64_t value) const {
    const auto at = static_cast<off_t>(frozen_memory::worker_at + offset);
    ASSERT_EQ(pwrite(writer_, &value, sizeof value, at), ssize_t{sizeof value});
  }
  void answer(std::uint64_t number) const {
    write_word(offsetof(plane::worker_record, refresh_done), number);
  }
  /// The worker writes a list that rests as long as any can. returns: the bits of the request.
  std::uint64_t write_long_list(const rows_wanted& wanted) {
    bool done = false;
    refresher_.refresh(wanted, [&](batch&) { done = true; });
    write_word(offsetof(plane::worker_record, connection_rows), plane::first_rows);
    write_word(offsetof(plane::worker_record, listing_ns), listing_ns_ += 1'000'000'000);
    answer(asked());
    loop_.restart();
    while (!done) loop_.run_one();
    return bits_;
  }

  boost::asio::io_context loop_{1};
  int wirebird_ = -1;
  int writer_ = -1;
  std::uint64_t bits_ = 0;  ///< of the last request
  std::uint64_t listing_ns_ = 0;
  link link_{loop_, open_link(), {}};
  memory_view memory_{open_memory()};
  refresher refresher_{loop_, link_, memory_};
};

TEST_F(refreshing, refresh_waits_for_a_stalled_worker) {
  bool done = false;
  refresher_.refresh({}, [&](batch&) { done = true; });
  const std::uint64_t number = asked();
  ASSERT_GT(number, 0);
  loop_.run_for(std::chrono::milliseconds(600));
  EXPECT_FALSE(done) << "that would be a page of older numbers";
  answer(number);
  constexpr std::chrono::seconds patience(20);
  loop_.run_for(patience);
  EXPECT_TRUE(done);
}

TEST_F(refreshing, requests_during_a_refresh_share_the_next_one) {
  int first = 0;
  int later = 0;
  refresher_.refresh({}, [&](batch&) { ++first; });
  for (int i = 0; i < 2; ++i) refresher_.refresh({}, [&](batch&) { ++later; });
  const std::uint64_t number = asked();
  EXPECT_EQ(asked(), 0) << "one at a time";
  answer(number);
  while (first == 0) loop_.run_one();
  EXPECT_EQ(later, 0);
  const std::uint64_t next = asked();
  EXPECT_GT(next, number);
  answer(next);
  while (later == 0) loop_.run_one();
  EXPECT_EQ(later, 2);
}

TEST_F(refreshing, first_rows_serve_only_first_pages_and_all_rows_serve_any) {
  const rows_wanted first{.open = true, .paths = true, .only_first = true};
  EXPECT_EQ(write_long_list(first), plane::wanted_paths | plane::wanted_first_rows);
  EXPECT_EQ(write_long_list(first), plane::wanted_no_rows);
  EXPECT_EQ(write_long_list({.open = true, .only_leaves = true}), plane::wanted_no_rows);
  EXPECT_EQ(write_long_list({.open = true}), plane::wanted_paths);
  EXPECT_EQ(write_long_list(first), plane::wanted_no_rows);
  EXPECT_EQ(write_long_list({.open = true, .paths = true}), plane::wanted_no_rows);
}

TEST(rows_wanted, one_request_for_all_clients_makes_a_shared_refresh_list_all) {
  rows_wanted all;
  all |= {.open = true, .only_first = true};
  all |= {};
  EXPECT_FALSE(all.needs_all_clients());
  all |= {.open = true};
  all |= {.open = true, .only_first = true};
  EXPECT_TRUE(all.needs_all_clients());
}

TEST(batch, pages_that_want_the_same_rows_share_a_snapshot) {
  batch together;
  int taken = 0;
  const auto take = [&taken](const rows_wanted&) {
    ++taken;
    return std::make_shared<const snapshot>();
  };
  const auto first = together.get({}, take);
  const auto clients = together.get({.open = true}, take);
  EXPECT_EQ(together.get({}, take), first);
  EXPECT_EQ(together.get({.open = true}, take), clients);
  EXPECT_NE(first, clients);
  EXPECT_EQ(taken, 2);
}

}  // namespace
}  // namespace wirebird::control
