// The filter on a link to the storage engine: what the engine may have unread, and what waits.
#include "dataplane/broker/connection/output/engine_window.hh"

#include "tests/broker/connection/engine_window_support.hh"
#include "tests/broker/world.hh"

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

/// The filter alone. The test writes as the link does.
class engine_window_filter : public testing::Test, private stream::handler {
 protected:
  void write(std::string_view message, std::size_t count = 1) {
    for (std::size_t i = 0; i < count; ++i)
      ASSERT_TRUE(window.output().append_copy(as_bytes(message)));
    messages += count;
    written.append(count, message.front());
    window.flush({});
  }
  void fill() {
    while (window.output().empty()) write("m", 100);
  }
  /// Puts an acknowledgement for the consumer `S.C` into the backlog.
  void acknowledge_behind_result() {
    window.before_messages(1);
    ASSERT_EQ(&window.acknowledgement_output(1, "$JS.ACK.S.C.1", 1, 0), &window.output());
    write("acknowledgement");
  }
  /// The engine reads everything, and answers each PING.
  void catch_up() {
    do {
      socket.drain();
      socket.poll({});
      for (; pongs < occurrences_in(socket.received, "PING"); ++pongs)
        EXPECT_FALSE(window.on_pong({}));
    } while (!socket.output().empty() || socket.is_due());
  }

  arena memory{64 * 1024 * 1024};
  wire socket{memory, memory};
  std::uint64_t messages = 0;
  engine_window window{socket, *this, memory, messages};
  std::string written;  ///< the first byte of each message
  std::size_t pongs = 0;
  std::size_t progress_reports = 0;

 private:
  void on_bytes(slice_queue&, instant) override {}
  void on_end_of_stream(instant) override {}
  void on_progress(instant) override { ++progress_reports; }
  void on_ended(stream::end_reason, instant) override {}
};

TEST_F(engine_window_filter, small_messages_fill_the_window_by_their_number) {
  fill();
  EXPECT_NEAR(static_cast<double>(occurrences_in(socket.received, "m")), small_messages_in_window,
              100);
  EXPECT_GE(occurrences_in(socket.received, "PING"), 3U);
}

TEST_F(engine_window_filter, large_messages_fill_the_window_by_their_bytes) {
  const std::string large(128 * 1024, 'm');
  while (window.output().empty()) write(large);
  EXPECT_NEAR(static_cast<double>(socket.received.size()), engine_window::unread_load_max,
              2 * 128 * 1024);
}

TEST_F(engine_window_filter, the_backlog_follows_in_order_as_pongs_arrive) {
  for (std::size_t i = 0; i < 3000; ++i) write(std::string(1, static_cast<char>('a' + i % 26)), 50);
  EXPECT_TRUE(window.is_full());
  catch_up();
  std::erase_if(socket.received, [](char one) { return one < 'a'; });
  EXPECT_TRUE(socket.received == written);
  EXPECT_FALSE(window.is_full());
  EXPECT_EQ(memory.blocks_in_use(), 0U);
}

TEST_F(engine_window_filter, a_full_socket_keeps_the_backlog_where_the_link_counts_it) {
  socket.stalled = true;
  const std::string large(32 * 1024, 'm');
  for (int i = 0; i < 100; ++i) write(large);
  EXPECT_LE(socket.output().pinned_bytes(), engine_window::transport_bytes_max + large.size());
  catch_up();
  EXPECT_EQ(occurrences_in(socket.received, "m"), 100 * large.size());
}

TEST_F(engine_window_filter, a_large_message_in_the_transport_has_not_passed_the_backlog) {
  socket.stalled = true;
  const std::string piece(32 * 1024, 'm');
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(window.output().append_copy(as_bytes(piece)));
  window.flush({});
  ASSERT_TRUE(window.priority_output().append_copy(as_bytes("line")));
  EXPECT_GT(socket.output().size(), 100 * piece.size());
  EXPECT_EQ(window.passed_bytes(), std::string_view("PING\r\nline").size());
}

TEST_F(engine_window_filter, a_line_behind_an_oversized_burst_joins_no_backlog) {
  ASSERT_TRUE(window.output().append_copy(as_bytes("burst")));
  messages += 10 * small_messages_in_window;
  ASSERT_TRUE(window.priority_output().append_copy(as_bytes(" first")));
  window.flush({});
  EXPECT_TRUE(window.is_full());
  write("backlog");
  ASSERT_TRUE(window.priority_output().append_copy(as_bytes("second")));
  window.flush({});
  EXPECT_EQ(socket.received, "burst firstPING\r\nsecond");
}

TEST_F(engine_window_filter, lines_that_pass_are_no_progress) {
  fill();
  socket.poll({});
  progress_reports = 0;
  ASSERT_TRUE(window.priority_output().append_copy(as_bytes("LS+ inbox\r\n")));
  window.flush({});
  socket.poll({});
  EXPECT_EQ(progress_reports, 0U);
  catch_up();
  EXPECT_GT(progress_reports, 0U);
}

TEST_F(engine_window_filter, unsent_acknowledgements_are_bounded_and_starve_no_backlog) {
  fill();
  socket.stalled = true;
  const std::string acks(1000, 'a');
  const auto acknowledge = [&] {
    for (; &window.acknowledgement_output(1, "$JS.ACK.S.C.1", 1, 0) == &socket.output(); ++messages)
      ASSERT_TRUE(socket.output().append_copy(as_bytes(acks)));
  };
  acknowledge();
  EXPECT_NEAR(static_cast<double>(socket.output().size()), engine_window::transport_bytes_max,
              1000);
  EXPECT_FALSE(window.on_pong({}));
  EXPECT_TRUE(window.output().empty());
}

TEST_F(engine_window_filter, only_the_consumer_of_a_waiting_acknowledgement_have_a_mark) {
  fill();
  for (std::uint64_t sender = 1; sender <= 5000; ++sender) window.before_messages(sender);
  for (const char* const subject :
       {"$JS.ACK.S.SHORT.1.2.3.4.5", "$JS.ACK.domain.hash.S.LONG.1.2.3.4.5.token"})
    EXPECT_EQ(&window.acknowledgement_output(1, subject, 1, 0), &window.output());
  EXPECT_EQ(&window.acknowledgement_output(5001, "$JS.ACK.S.OTHER.1.2.3.4.5", 1, 0),
            &socket.output());
  write("acknowledgements");
  EXPECT_GT(window.acknowledgement_mark("S.SHORT"), window.released());
  EXPECT_GT(window.acknowledgement_mark("S.LONG"), window.released());
  EXPECT_EQ(window.acknowledgement_mark("S.OTHER"), 0U);
  catch_up();
  EXPECT_LE(window.acknowledgement_mark("S.LONG"), window.released());
}

TEST_F(engine_window_filter, a_request_holds_back_acknowledgements_but_is_no_publish) {
  fill();
  window.before_requests(7);
  write("pull");
  EXPECT_EQ(&window.acknowledgement_output(7, "$JS.ACK.S.C.1", 1, 0), &window.output());
  write("acknowledgement");
  EXPECT_EQ(window.publisher_mark(7), 0U);
  window.before_messages(7);
  write("result");
  EXPECT_GT(window.publisher_mark(7), window.released());
}

TEST_F(engine_window_filter, no_acknowledgement_passes_while_there_are_too_many_senders) {
  fill();
  const std::uint64_t last = 2 * queue_marks::keys_max;
  for (std::uint64_t sender = 1; sender <= last; ++sender) window.before_messages(sender);
  write("results");
  EXPECT_EQ(&window.acknowledgement_output(last, "$JS.ACK.S.C.1", 1, 0), &window.output());
  write("acknowledgement");
  catch_up();
  fill();
  EXPECT_EQ(&window.acknowledgement_output(last, "$JS.ACK.S.C.2", 1, 0), &socket.output());
}

TEST_F(engine_window_filter, a_consumer_call_follows_the_acknowledgements_of_an_ended_backlog) {
  fill();
  acknowledge_behind_result();
  EXPECT_TRUE(window.take_consumer_change());
  catch_up();
  EXPECT_TRUE(window.take_consumer_change());
}

TEST_F(engine_window_filter, a_deferred_withdrawal_keeps_its_exact_place_in_the_backlog) {
  fill();
  EXPECT_FALSE(window.defer_withdrawal("early", "", "S.C"));
  acknowledge_behind_result();
  EXPECT_FALSE(window.defer_withdrawal("other", "", "S.OTHER"));
  for (const char* const inbox : {"a", "b", "cancelled"}) {
    write("<");
    ASSERT_TRUE(window.defer_withdrawal(inbox, *inbox == 'b' ? "group" : "", "S.C"));
    write(">");
  }
  window.withdrawals().cancel("cancelled", "");
  window.withdrawals().cancel("b", "");
  EXPECT_GT(window.withdrawals().mark_of("S.C"), window.acknowledgement_mark("S.C"));
  catch_up();
  EXPECT_EQ(socket.received.substr(socket.received.find('<')), "<LS- a\r\n><LS- b group\r\n><>");
  EXPECT_EQ(window.withdrawals().mark_of("S.C"), 0U);
}

TEST_F(engine_window_filter, withdrawals_beyond_the_limit_are_not_deferred) {
  fill();
  acknowledge_behind_result();
  constexpr std::size_t limit = deferred_withdrawals::lines_max;
  for (std::size_t i = 0; i < 2 * limit; ++i) {
    ASSERT_EQ(window.defer_withdrawal(std::to_string(i), "", "S.C"), i < limit);
    write("m");
  }
  catch_up();
  EXPECT_EQ(occurrences_in(socket.received, "LS- "), limit);
}

TEST_F(engine_window_filter, a_dry_arena_does_not_close_the_window_for_ever) {
  fill();
  for (std::size_t i = 0; i < 100; ++i) write("m", 1000);
  std::vector<slice> taken;
  const auto take_all = [&] {
    while (buffer* const block = memory.take(1)) taken.emplace_back(*block, block->bytes, 1);
  };
  take_all();
  const std::size_t pings = occurrences_in(socket.received, "PING");
  for (; pongs < pings; ++pongs) {
    EXPECT_FALSE(window.on_pong({}));
    take_all();
  }
  catch_up();
  EXPECT_EQ(occurrences_in(socket.received, "m"), written.size());
}

TEST_F(engine_window_filter, close_sends_the_backlog) {
  fill();
  window.close({});
  EXPECT_EQ(occurrences_in(socket.received, "m"), written.size());
}

TEST_F(engine_window_filter, the_end_of_the_connection_frees_the_backlog) {
  fill();
  socket.reset();
  socket.poll({});
  EXPECT_EQ(memory.blocks_in_use(), 0U);
}

}  // namespace
}  // namespace wirebird::broker
