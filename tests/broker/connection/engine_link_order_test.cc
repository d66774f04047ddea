// What passes the backlog on a link to the storage engine, with the whole broker.
#include "dataplane/broker/api/engine_port.hh"
#include "tests/broker/connection/engine_window_support.hh"
#include "tests/broker/world.hh"

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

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
