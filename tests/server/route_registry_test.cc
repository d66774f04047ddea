#include "control/server/cluster/route_registry.hh"

#include "control/server/cluster/route_policy.hh"
#include "control/server/workers/client_ids.hh"
#include "dataplane/broker/options.hh"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>

namespace wirebird::agent {
namespace {

namespace plane = protocol::plane;
using testing::ElementsAre;
using testing::StartsWith;

struct no_events final : broker::event_sink {
  void on_client_created(const broker::client_identity&) noexcept override {}
  void on_client_closed(const broker::client_identity&, broker::close_reason) noexcept override {}
  void on_client_error(const broker::client_identity&, std::string_view) noexcept override {}
  void on_refusal(const broker::client_identity&, std::string_view) noexcept override {}
  void on_slow_consumer(const broker::client_identity&,
                        const broker::slow_consumer&) noexcept override {}
  void on_notice(std::string_view) noexcept override {}
  void on_trace(const broker::client_identity&, std::string_view) noexcept override {}
};

/// A connection whose peer sends and reads nothing. It ends with this object.
class silent_connection final : public stream::connection {
 public:
  using connection::connection;
  ~silent_connection() {
    if (has_user()) user().on_ended(stream::end_reason::closed_by_us, {});
  }
  void flush(instant) override {}
  void pause_reading() noexcept override {}
  void resume_reading() noexcept override {}
  void close(instant) override {}
  void abort(instant) override {}
  [[nodiscard]] endpoint remote() const noexcept override { return {}; }
  [[nodiscard]] endpoint local() const noexcept override { return {}; }
};

/// Two workers that do not run: the test plays their routes, and reads what control receives.
class route_registry_test : public testing::Test {
 protected:
  route_registry_test() {
    for (unsigned i = 0; i < 2; ++i)
      workers_.push_back(std::make_unique<worker::worker>(
          worker::worker_options{.arena_bytes = 1 << 20, .secret = {}, .seed = 1, .start = {}},
          rules_, identity_, ids_, events_));
    cluster_.user = "route";
    cluster_.password = auth::secret("secret");
  }
  void open() {
    registry_.open({workers_[0].get(), workers_[1].get()});
    registry_.serve(protocol::link_kind::route, policy_);
    policy_.use(cluster_);
  }
  worker::route_channel& worker(std::size_t number) { return *workers_[number]->routes; }

  /// The names of the messages that control receives.
  std::vector<std::string> told() {
    registry_.take_events();
    std::vector<std::string> names;
    registry_.flush([&](std::string_view packet) {
      const auto view = plane::message_view::parse({packet.data(), packet.size()});
      names.push_back(std::visit(
          plane::overloaded{
              [](const plane::route_opened& one) {
                return "opened " + std::to_string(one.route) + (one.is_registered ? "!" : "");
              },
              [](const plane::route_connect& one) { return "connect " + std::string(one.connect); },
              [](const plane::route_info& one) { return "info " + std::string(one.info); },
              [](const plane::route_closed& one) { return "closed " + std::to_string(one.route); },
              [](const plane::dial_failed& one) { return "failed " + std::to_string(one.dial); },
              [](const plane::leaving&) { return std::string("leaving"); },
              [](const plane::route_state_begin&) { return std::string("begin"); },
              [](const plane::route_state_end&) { return std::string("end"); },
              [](const auto&) { return std::string("other"); }},
          plane::decode<plane::from_wirebird>(*view)));
      return true;
    });
    return names;
  }

  void order_texts(std::uint64_t route, std::size_t count, std::size_t bytes) {
    const std::string text(bytes, 'x');
    for (std::size_t i = 0; i < count; ++i) registry_.obey(plane::send_to_route{route, text});
  }
  /// The worker takes all orders that it has; it can dial none.
  void work(std::size_t number) {
    worker(number).obey(workers_[number]->broker, nullptr, workers_[number]->tls, {});
  }

  broker::options rules_;
  protocol::server_info identity_;
  client_ids ids_;
  no_events events_;
  log log_{{}};
  config::cluster_options cluster_;
  std::vector<std::unique_ptr<worker::worker>> workers_;
  route_registry registry_{log_};
  route_policy policy_{registry_};
};

using texts = std::vector<std::string>;
constexpr broker::route_identity dialled{.id = 7, .dial = 1, .remote = {}};
constexpr broker::route_identity accepted{.id = 8, .dial = 0, .remote = {}};

TEST_F(route_registry_test, control_that_starts_later_gets_the_state) {
  open();
  EXPECT_TRUE(worker(0).on_route_opened(dialled));
  EXPECT_TRUE(worker(0).on_route_info(dialled, "{1}"));
  EXPECT_EQ(told(), texts{}) << "no control follows";
  registry_.obey(plane::follow_routes{});
  EXPECT_EQ(told(), (texts{"begin", "opened 7", "info {1}", "end"}));
  registry_.obey(plane::register_route{.route = 7, .peer_id = "N"});
  EXPECT_TRUE(worker(0).on_route_info(dialled, "{2}"));
  EXPECT_EQ(told(), texts{"info {2}"});
  registry_.on_control_gone();
  registry_.obey(plane::follow_routes{});
  EXPECT_EQ(told(), (texts{"begin", "opened 7!", "info {1}", "end"}));
  worker(0).on_route_closed(dialled, "Client Closed");
  EXPECT_EQ(told(), texts{"closed 7"});
}

TEST_F(route_registry_test, info_reaches_control_after_the_right_password_only) {
  open();
  registry_.obey(plane::follow_routes{});
  EXPECT_EQ(told(), (texts{"begin", "end"}));
  EXPECT_TRUE(worker(1).on_route_opened(accepted));
  EXPECT_TRUE(worker(1).on_route_connect(accepted, R"({"user":"route","pass":"wrong"})"));
  EXPECT_TRUE(worker(1).on_route_info(accepted, "{1}"));
  EXPECT_EQ(told(), texts{"opened 8"});
  worker(1).on_route_closed(accepted, "Authentication Failure");
  EXPECT_EQ(told(), texts{"closed 8"});

  EXPECT_TRUE(worker(1).on_route_opened(accepted));
  EXPECT_TRUE(worker(1).on_route_info(accepted, "{1}"));
  EXPECT_TRUE(worker(1).on_route_connect(accepted, R"({"user":"route","pass":"secret"})"));
  const texts heard = told();
  ASSERT_EQ(heard.size(), 3U);
  EXPECT_EQ(heard[1].find("secret"), std::string::npos) << heard[1];
  EXPECT_EQ(heard[2], "info {1}");
}

TEST_F(route_registry_test, every_bcrypt_password_gets_its_turn) {
  cluster_.password =  // "U*U"
      auth::secret("$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW");
  open();
  registry_.obey(plane::follow_routes{});
  EXPECT_EQ(told(), (texts{"begin", "end"}));
  constexpr std::uint64_t peers = 200;
  for (std::uint64_t i = 1; i <= peers; ++i) {
    const broker::route_identity peer{.id = i, .dial = 0, .remote = {}};
    EXPECT_TRUE(worker(0).on_route_opened(peer));
    EXPECT_TRUE(worker(0).on_route_connect(
        peer, i == peers ? R"({"user":"route","pass":"U*U"})" : R"({"user":"route","pass":"no"})"));
  }
  EXPECT_EQ(told().size(), peers) << "opened, and not judged on this thread";
  texts heard;
  for (; heard.empty(); heard = told()) {
    std::vector<pollfd> waited;
    for (const int each : registry_.descriptors()) waited.push_back({each, POLLIN, 0});
    ASSERT_GT(poll(waited.data(), waited.size(), 60'000), 0);
  }
  EXPECT_THAT(heard, ElementsAre(StartsWith("connect ")));
  const broker::route_identity another{.id = peers + 1, .dial = 0, .remote = {}};
  EXPECT_TRUE(worker(0).on_route_opened(another));
  EXPECT_TRUE(worker(0).on_route_connect(another, R"({"user":"route","pass":"U*U"})"));
  EXPECT_EQ(told().size(), 2U) << "a password that was right needs no hash";
}

TEST_F(route_registry_test, orders_wait_for_room_at_a_worker) {
  open();
  registry_.obey(plane::follow_routes{});
  EXPECT_TRUE(worker(0).on_route_opened(dialled));
  EXPECT_EQ(told(), (texts{"begin", "opened 7", "end"}));
  order_texts(7, 20, plane::route_text_bytes_max);  // more than the ring has room for
  registry_.obey(plane::dial_route{.dial = 3, .address = "10.0.0.1", .port = 1, .connect = "{}"});
  EXPECT_EQ(told(), texts{});
  work(0);
  EXPECT_EQ(told(), texts{});
  work(0);
  EXPECT_EQ(told(), texts{"failed 3"});
}

TEST_F(route_registry_test, lost_order_to_register_is_no_registration) {
  open();
  registry_.obey(plane::follow_routes{});
  EXPECT_TRUE(worker(0).on_route_opened(dialled));
  EXPECT_EQ(told(), (texts{"begin", "opened 7", "end"}));
  // More than the ring has room for, and more than may wait.
  for (const std::size_t bytes : {std::size_t{64} * 1024, std::size_t{2048}, std::size_t{64}})
    order_texts(7, 100, bytes);
  const std::string long_name(200, 'x');
  registry_.obey(plane::register_route{.route = 7, .peer_id = "N", .peer_name = long_name});
  EXPECT_EQ(told(), texts{}) << "there is no room for answers yet";
  texts heard;
  for (int i = 0; i < 10 && heard.empty(); ++i) {
    work(0);
    heard = told();
  }
  EXPECT_EQ(heard, (texts{"begin", "opened 7", "end"}));
}

TEST_F(route_registry_test, control_that_starts_later_hears_of_the_lame_duck) {
  open();
  registry_.obey(plane::follow_routes{});
  EXPECT_EQ(told(), (texts{"begin", "end"}));
  registry_.on_leaving();
  EXPECT_EQ(told(), texts{"leaving"});
  registry_.on_control_gone();
  registry_.obey(plane::follow_routes{});
  EXPECT_EQ(told(), (texts{"begin", "leaving", "end"}));
}

TEST_F(route_registry_test, reload_closes_routes_whose_rules_changed) {
  open();
  registry_.obey(plane::follow_routes{});
  EXPECT_EQ(told(), (texts{"begin", "end"}));
  broker::broker& own = workers_[0]->broker;
  stream::acceptor& routes = own.link_acceptor(protocol::link_kind::route);
  silent_connection from_peer(workers_[0]->memory);
  silent_connection to_peer(workers_[0]->memory);
  from_peer.set_handler(*routes.on_accepted(from_peer, {}));
  to_peer.set_handler(
      *own.expect_dial(protocol::link_kind::route, 1, "{}", "").on_dialled(1, to_peer, {}));
  EXPECT_EQ(told(), (texts{"opened 4", "opened 5"}));
  const auto reload = [this] {
    policy_.use(cluster_);
    work(0);
    return told();
  };
  cluster_.connect_retries = 7;
  EXPECT_EQ(reload(), texts{});
  cluster_.password = auth::secret("another");
  EXPECT_EQ(reload(), texts{"closed 4"}) << "the other peer has judged our login";
  cluster_.imports.deny.push_back({"secret.>", {}});
  EXPECT_EQ(reload(), texts{"closed 5"});

  silent_connection last(workers_[0]->memory);
  last.set_handler(*routes.on_accepted(last, {}));
  registry_.on_leaving();
  EXPECT_EQ(told(), (texts{"leaving", "opened 6"}));
  cluster_.imports.deny = {};
  EXPECT_EQ(reload(), texts{}) << "nothing connects to a lame duck again";
}

TEST_F(route_registry_test, events_beyond_the_ring_wait_in_the_worker) {
  open();
  EXPECT_TRUE(worker(0).on_route_opened(dialled));
  const std::string text(plane::route_text_bytes_max, 'x');
  int accepted_events = 0;
  while (accepted_events < 1000 && worker(0).on_route_info(dialled, text)) ++accepted_events;
  EXPECT_GT(accepted_events, 100);
  EXPECT_LT(accepted_events, 200) << "the backlog has a limit";
  worker(0).on_route_closed(dialled, "Too Many Events");
  for (int i = 0; i < 100 && worker(0).has_backlog(); ++i) {
    registry_.take_events();
    work(0);
  }
  registry_.obey(plane::follow_routes{});
  EXPECT_EQ(told(), (texts{"begin", "end"})) << "the end of the route was not lost";
}

TEST_F(route_registry_test, state_is_repeated_when_control_reads_too_slowly) {
  cluster_.user.clear();
  open();
  registry_.obey(plane::follow_routes{});
  EXPECT_EQ(told(), (texts{"begin", "end"}));
  EXPECT_TRUE(worker(0).on_route_opened(accepted));
  EXPECT_TRUE(worker(0).on_route_info(accepted, "{1}"));
  const std::string text(plane::route_text_bytes_max, 'x');
  for (int i = 0; i < 100; ++i) {
    EXPECT_TRUE(worker(0).on_route_info(accepted, text));
    registry_.take_events();
  }
  texts heard = told();
  ASSERT_GT(heard.size(), 4U);
  heard.erase(heard.begin(), heard.end() - 4);
  EXPECT_EQ(heard, (texts{"begin", "opened 8", "info {1}", "end"}));
}

}  // namespace
}  // namespace wirebird::agent
