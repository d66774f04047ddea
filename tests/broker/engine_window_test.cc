// What passes the backlog on a link to the storage engine, and what the engine may have unread.
#include "dataplane/broker/flow/engine_window.hh"

#include "dataplane/broker/api/engine_port.hh"
#include "tests/broker/world.hh"

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

constexpr std::size_t small_messages_in_window =
    engine_window::unread_load_max / engine_window::message_load;

std::size_t occurrences_in(std::string_view text, std::string_view part) {
  std::size_t count = 0;
  for (std::size_t at = text.find(part); at != text.npos; at = text.find(part, at + 1)) ++count;
  return count;
}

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

/// A link of the broker, whose peer reads everything but answers a PING only when the test says so.
class linked_engine final : private engine_handler, private trace_collector {
 public:
  linked_engine(world& around, bool is_route) : around_(around), is_route_(is_route) {
    socket_ =
        around.wires.emplace_back(std::make_unique<wire>(around.memory, around.input_memory)).get();
    link = around.broker_->for_engine().open_link(*socket_, is_route, *this, *this, around.now);
    socket_->set_handler(*link->greet("INFO {}\r\n", around.now));
    send("CONNECT {}\r\n");
    const std::string verb = is_route ? "RS+ $G " : "LS+ ";
    send(verb + "flood\r\n" + verb + "$JS.ACK.>\r\n");
    catch_up();
    confirmations = 0;
  }
  ~linked_engine() {
    socket_->reset();
    around_.settle();
    EXPECT_EQ(link, nullptr);
  }

  [[nodiscard]] std::size_t count(std::string_view text) const {
    return occurrences_in(socket_->received, text);
  }
  [[nodiscard]] std::size_t last(std::string_view text) const {
    return socket_->received.rfind(text);
  }
  [[nodiscard]] std::size_t open_pings() const { return count("PING\r\n") - pongs_; }
  void pong() {
    ++pongs_;
    send("PONG\r\n");
  }
  void catch_up() {
    while (open_pings() > 0) pong();
  }
  void stop_reading() { socket_->stalled = true; }

  std::unique_ptr<engine_link> link;
  std::size_t confirmations = 0;

 private:
  void send(std::string_view text) { client(around_, *socket_).send(text); }

  void on_connect(std::string_view, instant) override {
    link->admit(is_route_ ? nullptr : around_.broker_->for_engine().find_account("$G"), nullptr,
                nullptr);
  }
  void on_info(std::string_view) override {}
  void on_pong(instant) override { ++confirmations; }
  bool on_subscribe(const protocol::route_subscribe_op&) override { return true; }
  bool on_unsubscribe(const protocol::route_unsubscribe_op&, instant) override { return true; }
  bool on_announce(std::string&, std::string_view, std::string_view, std::string_view,
                   bool) override {
    return true;
  }
  bool on_message(const engine_message&, instant) override { return true; }
  void on_closed() override {}
  void on_finished(instant) override { link.reset(); }
  std::optional<std::string> begin(message_trace&, const account_summary&, std::string_view,
                                   instant) override {
    return std::nullopt;
  }
  void cancel(message_trace&, std::string_view) override {}

  world& around_;
  bool is_route_;
  wire* socket_ = nullptr;
  std::size_t pongs_ = 0;
};

class engine_link_order : public testing::Test {
 protected:
  static constexpr std::size_t flooded = 5 * small_messages_in_window;

  void flood() {
    std::string burst;
    for (int i = 0; i < 256; ++i) burst += "PUB flood 1\r\nx\r\n";
    for (std::size_t sent = 0; sent < flooded; sent += 256) shipper.send(burst);
  }

  world around;
  client shipper = around.connect_quiet();
  client user = around.connect_quiet();
};

TEST_F(engine_link_order, interest_and_acknowledgements_pass_the_backlog_in_their_order) {
  linked_engine engine(around, false);
  flood();
  EXPECT_FALSE(engine.link->take_consumer_change());
  user.send("SUB inbox 1\r\nPUB $JS.ACK.S.C.1 0\r\n\r\nUNSUB 1\r\n");
  EXPECT_EQ(engine.count("LS+ inbox\r\nLMSG $JS.ACK.S.C.1 0\r\n\r\nLS- inbox\r\n"), 1U);
  EXPECT_LT(engine.count("LMSG flood"), flooded / 4);
  EXPECT_TRUE(engine.link->take_consumer_change());
  EXPECT_FALSE(engine.link->take_consumer_change());
  EXPECT_EQ(around.counts().internal_out_msgs.value(), flooded + 1);
  EXPECT_EQ(user.ask("PING\r\n"), "PONG\r\n");
  engine.catch_up();
  EXPECT_EQ(engine.count("LMSG flood"), flooded);
}

TEST_F(engine_link_order, an_acknowledgement_passes_no_message_of_its_sender) {
  linked_engine engine(around, false);
  flood();
  // A small message goes through the link's outlet, and a large one is shared.
  for (const std::size_t size : {6U, 64U * 1024}) {
    const std::string number = std::to_string(size);
    std::string text = "PUB flood " + number + "\r\n";
    text.append(size, 'r').append("\r\nPUB $JS.ACK.S.C.").append(number).append(" 0\r\n\r\n");
    around.connect_quiet().send(text);
  }
  user.send("PUB $JS.ACK.S.OTHER.1 0\r\n\r\n");
  EXPECT_EQ(engine.count("$JS.ACK.S.OTHER"), 1U);
  EXPECT_EQ(engine.count("$JS.ACK.S.C"), 0U);
  engine.catch_up();
  EXPECT_EQ(engine.count("r\r\nLMSG $JS.ACK.S.C."), 2U);
}

TEST_F(engine_link_order, acknowledgements_pass_again_when_the_senders_messages_have_left) {
  linked_engine engine(around, false);
  flood();
  user.send("PUB flood 6\r\nresult\r\nPUB $JS.ACK.S.C.1 0\r\n\r\n");
  flood();
  user.send("PUB $JS.ACK.S.C.2 0\r\n\r\n");
  flood();
  while (engine.count("$JS.ACK.S.C.1") == 0) engine.pong();
  user.send("PUB $JS.ACK.S.C.3 0\r\n\r\n");
  EXPECT_EQ(engine.count("$JS.ACK.S.C"), 1U);
  flood();
  while (engine.count("$JS.ACK.S.C.3") == 0) engine.pong();
  user.send("PUB $JS.ACK.S.C.4 0\r\n\r\n");
  EXPECT_EQ(engine.count("$JS.ACK.S.C"), 4U);
  EXPECT_LT(engine.count("LMSG flood"), 4 * flooded);
}

TEST_F(engine_link_order, nothing_is_reordered_without_a_backlog) {
  linked_engine engine(around, false);
  user.send("PUB flood 0\r\n\r\nPUB $JS.ACK.1 0\r\n\r\nSUB inbox 1\r\n");
  EXPECT_EQ(engine.count("LMSG flood 0\r\n\r\nLMSG $JS.ACK.1 0\r\n\r\nLS+ inbox\r\n"), 1U);
  EXPECT_TRUE(engine.link->take_consumer_change());
}

TEST_F(engine_link_order, a_route_has_no_window) {
  linked_engine engine(around, true);
  flood();
  user.send("SUB inbox 1\r\nPUB $JS.ACK.1 0\r\n\r\n");
  EXPECT_EQ(engine.count("flood 1\r\n"), flooded);
  EXPECT_EQ(engine.count("x\r\nRS+ $G inbox\r\nRMSG $G $JS.ACK.1 0\r\n"), 1U);
  EXPECT_EQ(engine.open_pings(), 0U);
}

TEST_F(engine_link_order, no_pong_of_the_window_or_the_keepalive_confirms_later_interest) {
  linked_engine engine(around, false);
  flood();
  const std::size_t of_window = engine.open_pings();
  around.advance(61s);
  ASSERT_GT(engine.open_pings(), of_window);
  user.send("SUB inbox 1\r\n");
  engine.link->confirm_interest();
  around.settle();
  for (std::size_t left = engine.open_pings(); left > 0; --left) {
    EXPECT_EQ(engine.confirmations, 0U);
    engine.pong();
  }
  EXPECT_EQ(engine.confirmations, 1U);
  EXPECT_LT(engine.count("LMSG flood"), flooded);
  engine.catch_up();
  EXPECT_EQ(engine.confirmations, 1U);
}

TEST_F(engine_link_order, the_confirmation_of_messages_follows_the_whole_backlog) {
  linked_engine engine(around, false);
  flood();
  ASSERT_TRUE(engine.link->confirm_messages(around.now));
  around.settle();
  EXPECT_EQ(engine.count("LMSG flood"), flooded);
  EXPECT_GT(engine.last("PING"), engine.last("LMSG flood"));
  while (engine.open_pings() > 1) engine.pong();
  EXPECT_EQ(engine.confirmations, 0U);
  engine.pong();
  EXPECT_EQ(engine.confirmations, 1U);
}

TEST(frozen_engine, lines_that_pass_close_the_link_before_they_take_the_memory_of_clients) {
  constexpr std::size_t arena_bytes = std::size_t{32} * 1024 * 1024;
  world around({.rules = {}, .arena_bytes = arena_bytes});
  client reader = around.connect_quiet();
  client visitor = around.connect_quiet();
  reader.send("SUB news 1\r\n");
  linked_engine engine(around, false);
  engine.stop_reading();
  const std::string visit = "SUB " + std::string(1000, 'i') + " 1\r\nUNSUB 1\r\n";
  for (std::size_t sent = 0; sent < arena_bytes; sent += visit.size()) {
    visitor.send(visit + "PUB news 1\r\nx\r\n");
    ASSERT_EQ(reader.take(), "MSG news 1 1\r\nx\r\n") << "after " << sent << " bytes";
  }
  EXPECT_EQ(engine.link, nullptr);
  EXPECT_TRUE(visitor.is_open());
}

}  // namespace
}  // namespace wirebird::broker
