// A callback that publishes within a fan-out ends the process.

#include "dataplane/base/check.hh"
#include "dataplane/broker/api/engine_port.hh"
#include "dataplane/broker/api/lame_duck_port.hh"
#include "tests/broker/world.hh"

namespace wirebird::broker {
namespace {

/// Publishes the events of traces when a message is delivered.
class publishing_callbacks final : public request_observer,
                                   public engine_handler,
                                   public trace_collector {
 public:
  explicit publishing_callbacks(world& server) : server_(server) {}

  void publish() { server_.broker_->for_engine().settle_traces(server_.now); }

  void on_published(const message&, std::uint32_t) override {}
  void on_delivered(const message&, bool) override { publish(); }

  std::optional<std::string> begin(message_trace&, const account_summary&, std::string_view,
                                   instant) override {
    publish();
    return std::nullopt;
  }
  void cancel(message_trace&, std::string_view) override {}

  void on_connect(std::string_view, instant) override {}
  void on_info(std::string_view) override {}
  void on_pong(instant) override {}
  bool on_subscribe(const protocol::route_subscribe_op&) override { return true; }
  bool on_unsubscribe(const protocol::route_unsubscribe_op&, instant) override { return true; }
  bool on_announce(std::string&, std::string_view, std::string_view, std::string_view,
                   bool) override {
    return true;
  }
  bool on_message(const engine_message&, instant) override { return true; }
  void on_closed() override {}
  void on_finished(instant) override {}

 private:
  world& server_;
};

class fanout_guard_death : public ::testing::Test {
 protected:
  void SetUp() override {
#if defined(WIREBIRD_CHECKS)
    static_assert(is_checking_build, "a precompiled header has turned the assertions off");
#endif
    if (!is_checking_build) GTEST_SKIP() << "a release has no assertions";
    sender.send("SUB service 1\r\nPUB service 0\r\n\r\n");
    callbacks.publish();  // allowed between fan-outs
  }

  void send_observed_request() {
    server.broker_->for_lame_duck().observe_requests(&callbacks);
    sender.send("PUB service inbox 0\r\n\r\n");
  }

  void send_traced_message_to_engine() {
    engine_port& port = server.broker_->for_engine();
    wire connection(server.memory, server.input_memory);
    const auto link = port.open_link(connection, false, callbacks, callbacks, server.now);
    connection.set_handler(*link->greet("INFO {}\r\n", server.now));
    link->admit(port.find_account("$G"), nullptr, nullptr);
    link->assume_interest("stored", {}, true);
    sender.send("CONNECT {\"verbose\":false,\"headers\":true}\r\n");
    sender.send("HPUB stored 32 32\r\nNATS/1.0\r\nNats-Trace-Dest: t\r\n\r\n\r\n");
  }

  world server;
  publishing_callbacks callbacks{server};
  client sender = server.connect_quiet();
};

TEST_F(fanout_guard_death, an_observer_of_requests_must_not_publish) {
  EXPECT_DEATH(send_observed_request(), "published within a fan-out");
}

TEST_F(fanout_guard_death, the_engine_must_not_publish) {
  EXPECT_DEATH(send_traced_message_to_engine(), "published within a fan-out");
}

}  // namespace
}  // namespace wirebird::broker
