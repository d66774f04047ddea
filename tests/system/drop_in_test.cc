// What client libraries rely on, with the broker in nats-server's place: under its name, first on
// the PATH.
#include "tests/support/broker_process.hh"
#include "tests/support/nats_client.hh"
#include "tests/support/raw_client.hh"
#include "tests/support/reconnecting.hh"
#include "tests/support/scratch_folder.hh"

#include <atomic>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::system_tests {

using namespace support;  // processes, brokers and clients

namespace {

class drop_in : public testing::TestWithParam<transport> {
 protected:
  void SetUp() override {
    if (const auto why = why_not(GetParam())) GTEST_SKIP() << "important: " << *why;
    setting_ = setting_for(GetParam());
    std::filesystem::create_symlink(setting_.binary, folder_ / "nats-server");
  }

  /// Starts it, always in the same place.
  void start(const std::string& configuration = "") {
    server_.reset();
    std::ofstream(folder_ / "conf") << configuration;
    std::vector<std::string> command{"/usr/bin/env", "nats-server", "-c", folder_ / "conf"};
    command.insert(command.end(), setting_.arguments.begin(), setting_.arguments.end());
    std::vector<std::string> environment = sanitizer_environment();
    environment.push_back("PATH=" + folder_.string() + ":/usr/bin:/bin");
    // The device of one that was killed goes with its last descriptor.
    require_eventually("the device to go", [] { return !device_exists(GetParam()); });
    server_ = std::make_unique<process>(command, environment);
    require_eventually("the server",
                       [&] { return !server_->is_running() || log_has("Server is ready"); });
    attach_host(GetParam());
    require_eventually("the listener", [&] { return can_connect(setting_.host, setting_.port); });
  }
  void kill_it() {
    server_->signal(SIGKILL);
    ASSERT_EQ(server_->wait(), (exit_status{.code = -1, .signal = SIGKILL}));
  }
  [[nodiscard]] bool log_has(const std::string& words) const {
    return server_->output().find(words) != std::string::npos;
  }
  [[nodiscard]] std::string url() const {
    return "nats://" + host_and_port(setting_.host, setting_.port);
  }

  const support::scratch_folder scratch_;
  const std::filesystem::path folder_ = scratch_.path();
  broker_setting setting_;
  std::unique_ptr<process> server_;
};

TEST_P(drop_in, clients_reconnect_after_kill_and_restart) {
  start();
  connection_news& heard = new_connection_news();
  nats_client client(url(), reconnecting_with_pings(heard));
  subscription kept(client, "kept");
  client.publish("kept", "before");
  EXPECT_EQ(data_of(kept.next().get()), "before");
  kill_it();
  require_eventually("the client to notice", [&] { return !client.is_connected(); });
  client.publish("kept", "meanwhile");  // waits in the client
  start();
  require_eventually("the client to come back", [&] { return heard.reconnected > 0; });
  EXPECT_EQ(data_of(kept.next().get()), "meanwhile");
}

TEST_P(drop_in, clients_detect_a_hung_broker_and_reconnect) {
  start();
  connection_news& heard = new_connection_news();
  nats_client client(url(), reconnecting_with_pings(heard));
  subscription kept(client, "kept");
  server_->signal(SIGSTOP);
  require_eventually("the client to notice", [&] { return heard.disconnected > 0; });
  server_->signal(SIGCONT);
  require_eventually("the client to come back", [&] { return heard.reconnected > 0; });
  client.publish("kept", "after");
  EXPECT_EQ(data_of(kept.next().get()), "after");
}

TEST_P(drop_in, client_that_answers_no_ping_is_closed_as_stale) {
  start("ping_interval: \"1s\"\nping_max: 3\n");
  connection_news& heard = new_connection_news();
  nats_client client(url(), reconnecting(heard));
  raw_client silent(setting_.host, setting_.port, pings::shown);
  silent.send("CONNECT {\"verbose\":false}\r\n");
  EXPECT_EQ(silent.read_until_closed(), "PING\r\nPING\r\nPING\r\n-ERR 'Stale Connection'\r\n");
  client.flush();
  EXPECT_EQ(heard.disconnected, 0);
}

TEST_P(drop_in, clients_of_a_lame_duck_move_to_the_next_server) {
  if (const auto why = why_not(transport::oracle)) GTEST_SKIP() << "important: " << *why;
  start("lame_duck_duration: \"30s\"\nlame_duck_grace_period: \"500ms\"\n");
  // The next one is Debian's, on the loopback: only the first is under test.
  const auto refuge = std::make_unique<broker_process>(transport::oracle);
  const std::string servers[] = {url(), refuge->url()};
  connection_news& heard = new_connection_news();
  const auto come_back = reconnecting(heard);
  nats_client client(url(), [&](natsOptions* options) {
    come_back(options);
    const char* urls[] = {servers[0].c_str(), servers[1].c_str()};
    natsOptions_SetServers(options, urls, 2);
  });
  subscription kept(client, "kept");
  server_->signal(SIGUSR2);
  require_eventually("the lame duck's word", [&] { return heard.lame_duck == 1; });
  require_eventually("the client to move", [&] { return heard.reconnected == 1; });
  EXPECT_EQ(server_->wait(), (exit_status{.code = 0, .signal = 0}));
  client.publish("kept", "elsewhere");
  EXPECT_EQ(data_of(kept.next().get()), "elsewhere");
}

TEST_P(drop_in, draining_client_gets_every_message) {
  start();
  connection_news& heard = new_connection_news();
  nats_client publisher(url());
  nats_client client(url(), reconnecting(heard));
  std::atomic<int> got{0};
  subscription drained(client, "drained", [&](natsMsg*) { ++got; });
  for (int i = 0; i < 2000; ++i) publisher.publish("drained", "x");
  publisher.flush();
  EXPECT_EQ(natsConnection_Drain(client.handle()), NATS_OK);
  require_eventually("the end of draining", [&] { return heard.closed == 1; });
  EXPECT_EQ(got, 2000);
}

INSTANTIATE_TEST_SUITE_P(on, drop_in,
                         testing::Values(transport::kernel, transport::tap, transport::nat,
                                         transport::oracle),
                         name_of);

}  // namespace
}  // namespace wirebird::system_tests
