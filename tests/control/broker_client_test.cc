#include "control/common/broker_client.hh"

#include "control/daemon/system/active_servers.hh"
#include "control/daemon/system/system_service.hh"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/connect_pair.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/write.hpp>
#include <boost/system/error_code.hpp>
#include <gtest/gtest.h>
#include <sys/socket.h>

namespace wirebird::control {
namespace {

/// A client, and the broker's end of its connection.
class connected_client : public testing::Test {
 protected:
  connected_client() {
    boost::asio::local::stream_protocol::socket own(loop_);
    boost::asio::local::connect_pair(own, broker_);
    broker_.non_blocking(true);
    client_ = std::make_shared<broker_client>(
        std::move(own),
        [this](const broker_client::message& one) { received_.emplace_back(one.body); });
    client_->start({});
  }
  /// Reads so many bytes at the broker's end.
  void read(std::size_t bytes) {
    std::vector<char> piece(65536);
    while (bytes > 0) {
      loop_.poll();
      boost::system::error_code is_empty;
      bytes -= std::min(bytes, broker_.read_some(boost::asio::buffer(piece), is_empty));
    }
  }

  boost::asio::io_context loop_;
  boost::asio::local::stream_protocol::socket broker_{loop_};
  std::shared_ptr<broker_client> client_;
  std::vector<std::string> received_;
};

TEST_F(connected_client, ignores_requests_that_are_too_long) {
  const auto request = [](std::size_t bytes) {
    return "MSG a 1 reply " + std::to_string(bytes) + "\r\n" + std::string(bytes, 'x') + "\r\n";
  };
  constexpr std::size_t most = broker_client::request_bytes_max;
  const std::string all = request(most + 1) + request(most) + request(0);
  std::size_t sent = 0;
  while (received_.size() < 2) {
    boost::system::error_code is_full;
    sent += broker_.write_some(boost::asio::buffer(all) + sent, is_full);
    loop_.poll();
  }
  EXPECT_EQ(received_, (std::vector<std::string>{std::string(most, 'x'), ""}));
}

TEST_F(connected_client, keeps_a_bounded_number_of_bytes_for_a_broker_that_does_not_read) {
  const std::string answer(1024 * 1024, 'x');
  std::size_t kept = 0;
  while (client_->publish("a", "", answer)) kept += answer.size();
  EXPECT_GT(kept, broker_client::waiting_bytes_max / 2);
  EXPECT_LE(kept, broker_client::waiting_bytes_max);
  read(kept);
  loop_.poll();
  EXPECT_TRUE(client_->publish("a", "", answer)) << "the broker has read";
}

TEST(system_service, an_account_with_too_many_requests_takes_nothing_from_others) {
  boost::asio::io_context loop;
  std::size_t pages = 0;
  std::string series;
  link wirebird(loop, ::socket(AF_UNIX, SOCK_SEQPACKET, 0), {});
  order_sender orders(loop, wirebird);
  const auto accounts = std::make_shared<const account_directory>(
      std::vector<account_directory::entry>{{"$G"}, {"A"}});
  const snapshot recent;
  system_service service(
      loop, "N1", orders,
      {[accounts] { return accounts; }, {}, {}, {}, {}, [&]() -> auto& { return recent; }},
      [&pages, &series](const std::string& name, const page_plan& plan, const auto&) {
        // The periodic statistics list no connections, and do not count.
        if (!plan.rows.open) return;
        ++pages;
        series = name;
      });
  boost::asio::local::stream_protocol::socket control(loop);
  boost::asio::local::stream_protocol::socket broker(loop);
  boost::asio::local::connect_pair(control, broker);
  service.connect(std::move(control));
  const auto ask = [&](const std::string& subject, const std::string& reply, std::size_t count) {
    std::string requests;
    for (std::size_t i = 0; i < count; ++i)
      requests += "MSG $SYS.REQ." + subject + " 1 " + reply + " 0\r\n\r\n";
    boost::asio::write(broker, boost::asio::buffer(requests));
    pages = 0;
    loop.poll();
    return pages;
  };
  EXPECT_EQ(ask("ACCOUNT.$G.CONNZ", "_R_.ABCDEF.61", 300), request_queue::running_per_account_max);
  EXPECT_EQ(series, "$G");
  EXPECT_EQ(ask("ACCOUNT.A.CONNZ", "_R_.ABCDEF.62", 300), request_queue::running_per_account_max);
  EXPECT_EQ(series, "A");
  EXPECT_EQ(ask("SERVER.PING.CONNZ", "inbox", 300), request_queue::running_max);
  EXPECT_EQ(series, "");
}

TEST(engine_reports, describe_the_engine_until_it_ends_exits_or_falls_silent) {
  using enum engine_reports::engine_state;
  constexpr std::string_view event = R"({"server":{"id":"E1"},"statsz":{"mem":1}})";
  const engine_reports::clock::time_point start{};
  engine_reports reports;
  settings server = settings::parse("");
  protocol::plane::engine_settings& engine = server.engine;
  EXPECT_EQ(reports.state(engine, start), starting);
  EXPECT_EQ(reports.on_event("{", 0, start), engine_reports::event_kind::malformed);
  EXPECT_EQ(reports.on_event(event, 0, start), engine_reports::event_kind::first_statistics);
  EXPECT_EQ(reports.state(engine, start), reported) << "its links are not up yet";
  engine.id = "E1";
  EXPECT_EQ(reports.state(engine, start + engine_reports::silence_max), reported);
  EXPECT_EQ(reports.state(engine, start + 2 * engine_reports::silence_max), down);
  EXPECT_EQ(reports.on_event(R"({"id":"E1"})", 0, start), engine_reports::event_kind::end);
  EXPECT_EQ(reports.state(engine, start), down);
  EXPECT_EQ(reports.on_event(event, 0, start), engine_reports::event_kind::statistics);
  engine.id.clear();
  engine.restarts = 1;
  EXPECT_EQ(reports.state(engine, start), down);
  engine.id = "E2";
  EXPECT_EQ(reports.state(engine, start), unreported);
}

TEST(active_servers, count_until_they_end_or_are_silent) {
  active_servers others;
  const active_servers::clock::time_point start{};
  EXPECT_TRUE(others.on_figures("A", start));
  EXPECT_TRUE(others.on_figures("B", start));
  EXPECT_TRUE(others.on_figures("C", start));
  EXPECT_FALSE(others.on_figures("A", start + std::chrono::seconds(100)));
  others.on_shutdown("B");
  EXPECT_EQ(others.count(start + std::chrono::seconds(150)), 2U);
  EXPECT_EQ(others.count(start + std::chrono::seconds(151)), 1U);
}

TEST(active_servers, are_no_more_than_the_limit) {
  active_servers others;
  for (std::size_t i = 0; i <= active_servers::servers_max; ++i)
    EXPECT_EQ(others.on_figures(std::to_string(i), {}), i < active_servers::servers_max);
  EXPECT_EQ(others.count({}), active_servers::servers_max);
}

}  // namespace
}  // namespace wirebird::control
