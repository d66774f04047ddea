// What an operator does to a running server: lame duck and reload.
#include "tests/system/operating.hh"

#include <csignal>
#include <fstream>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::system_tests {
namespace {

using testing::HasSubstr;

TEST_P(operating, lame_duck_informs_clients_closes_them_one_by_one_and_ends) {
  start("lame_duck_duration: \"30s\"\nlame_duck_grace_period: \"4s\"\n");
  raw_client told = connect(new_client);
  raw_client untold = connect(old_client);
  raw_client silent(broker_->host(), broker_->port());
  send("ldm");
  EXPECT_THAT(told.read_through(" \r\n"), HasSubstr("\"ldm\":true"));
  EXPECT_TRUE(eventually([&] { return !can_connect(broker_->host(), broker_->port()); }));
  told.send("SUB a 1\r\nPUB a 2\r\nhi\r\nPING\r\n");
  EXPECT_EQ(told.read_through("PONG\r\n"), "MSG a 1 2\r\nhi\r\nPONG\r\n");
  broker_->child().signal(SIGTERM);  // it ends by itself
  for (raw_client* each : {&told, &untold, &silent})
    EXPECT_THAT(each->read_until_closed(), testing::Not(HasSubstr("INFO")));
  EXPECT_EQ(broker_->child().wait(), (exit_status{.code = 0, .signal = 0}));
  const std::string log = broker_->child().output();
  EXPECT_THAT(log, HasSubstr("[INF] Entering lame duck mode, stop accepting new clients\n"));
  EXPECT_THAT(log, HasSubstr("[INF] Closing existing clients\n"));
  EXPECT_THAT(log, HasSubstr("Client connection closed: Server Shutdown\n"));
  EXPECT_THAT(log, HasSubstr("[INF] Initiating Shutdown...\n"));
  EXPECT_THAT(log, HasSubstr("[INF] Server Exiting..\n"));
  for (const auto& [name, number] : figures_of(log, "Leftovers:")) EXPECT_EQ(number, 0U) << name;
}

TEST_P(operating, lame_duck_without_clients_ends_at_once) {
  start("");
  // The look whether it is there was a client.
  require_eventually("the first client's end", [&] {
    return broker_->child().output().find("Client connection closed") != std::string::npos;
  });
  send("ldm");
  // Long before the usual time of grace, 10 s, is over.
  EXPECT_EQ(broker_->child().wait(seconds(8)), (exit_status{.code = 0, .signal = 0}));
}

TEST_P(operating, reload_applies_to_connected_clients) {
  start("max_payload: 1000\n");
  raw_client client = connect(old_client);
  reload("max_payload: 10\nping_max: 5\nwrite_deadline: \"3s\"\nclient_advertise: \"1.2.3.4:5\"\n",
         "Reloaded server configuration");
  for (const char* line :
       {"[INF] Reloaded: max_payload = 10\n", "[INF] Reloaded: ping_max = 5\n",
        "[INF] Reloaded: write_deadline = 3s\n", "[INF] Reload: client_advertise = 1.2.3.4:5\n"})
    EXPECT_THAT(said_, HasSubstr(line));
  client.send("PUB a 11\r\n");
  EXPECT_EQ(client.read_until_closed(), "-ERR 'Maximum Payload Violation'\r\n");
  raw_client later(broker_->host(), broker_->port());
  EXPECT_THAT(later.info(), HasSubstr("\"host\":\"1.2.3.4\",\"port\":5,"));
  EXPECT_THAT(later.info(), HasSubstr("\"max_payload\":10"));
  reload("", "Reloaded server configuration");
  EXPECT_THAT(said_, HasSubstr("[INF] Reloaded: max_payload = 1048576\n"));
}

TEST_P(operating, reload_with_lower_max_connections_closes_the_excess) {
  start("");
  raw_client first = connect(old_client);
  raw_client second = connect(old_client);
  reload("max_connections: 1\n", "Reloaded server configuration");
  EXPECT_TRUE(eventually([&] { return !first.take_available() || !second.take_available(); }));
  EXPECT_EQ(first.received() + second.received(), "-ERR 'maximum connections exceeded'\r\n");
}

TEST_P(operating, reload_changes_the_log_file) {
  start("");
  const std::string file = folder_ / "log";
  reload("log_file: \"" + file + "\"\nlogtime: false\n", "Trapped \"hangup\" signal");
  const auto content = [&] {
    std::ifstream read(file);
    return std::string(std::istreambuf_iterator<char>(read), {});
  };
  const std::string prefix = "[" + std::to_string(broker_->child().pid()) + "] [INF] ";
  EXPECT_TRUE(eventually([&] {
    return content().find(prefix + "Reloaded server configuration\n") != std::string::npos;
  })) << content();
}

TEST_P(operating, refused_reload_changes_nothing) {
  start("max_payload: 1000\n");
  const std::string failed = "[ERR] Failed to reload server configuration: ";
  reload("max_payload: 10\nmax_pending: 2000000\n",
         failed + "config reload not supported for MaxPending: old=67108864, new=2000000\n");
  reload("max_payload: 10\nlame_duck_duration: \"40s\"\n",
         failed + "config reload not supported for LameDuckDuration: old=2m0s, new=40s\n");
  reload("max_payload: 10\nbogus: 3\n", "unknown field \"bogus\"");
  EXPECT_THAT(said_, HasSubstr(failed + (folder_ / "conf").string() + ":2:"));
  reload("max_payload:\n", failed);
  raw_client client(broker_->host(), broker_->port());
  EXPECT_THAT(client.info(), HasSubstr("\"max_payload\":1000,"));
}

TEST_P(operating, reload_without_a_file_is_refused) {
  broker_ = std::make_unique<broker_process>(GetParam());
  send("reload");
  EXPECT_TRUE(eventually([&] {
    return broker_->child().output().find(
               "[ERR] Failed to reload server configuration: can only reload config when a file "
               "is provided using -c or --config\n") != std::string::npos;
  }));
}

TEST_P(operating, trace_shows_operations_without_secrets) {
  start("trace: true\nmax_traced_msg_len: 4\n");
  raw_client client =
      connect(R"({"verbose":false,"protocol":1,"name":"me","user":"u","pass":"hunter2"})");
  client.send("SUB foo 1\r\nPUB foo 6\r\nsecret\r\nPUB foo..x 2\r\nhi\r\nSUB a..b 2\r\nPING\r\n");
  EXPECT_THAT(client.read_through("PONG\r\n"), HasSubstr("MSG foo 1 6\r\nsecret\r\n"));
  EXPECT_TRUE(eventually([&] {
    const std::string log = broker_->child().output();
    return log.find("->> [-ERR Invalid Subject]\n") != std::string::npos &&
           log.rfind("->> [PONG]\n") > log.find("->> [-ERR Invalid Subject]\n");
  }));
  const std::string log = broker_->child().output();
  for (const char* line :
       {"<<- [SUB foo 1]\n", "<<- [PUB foo 6]\n", "<<- MSG_PAYLOAD: [\"secr...\"]\n",
        "<<- MSG_PAYLOAD: [\"hi\"]\n", "->> [MSG foo 1 6]\n", "<<- [PING]\n", "[TRC] ",
        "\"pass\":\"[REDACTED]\""})
    EXPECT_THAT(log, HasSubstr(line));
  EXPECT_EQ(log.find("hunter2"), std::string::npos);
}

TEST_P(operating, proxy_header_gives_the_address_of_the_client) {
  if (GetParam() == transport::oracle) GTEST_SKIP() << "2.9.10 knows no PROXY protocol";
  start("proxy_protocol: true\n");
  raw_client named(broker_->host(), broker_->port(), pings::shown, greeting::left);
  named.send("PROXY TCP4 192.0.2.7 192.0.2.1 4711 4222\r\nPING\r\n");
  EXPECT_THAT(named.read_through("PONG\r\n"), HasSubstr("\"client_ip\":\"192.0.2.7\""));
  raw_client nameless(broker_->host(), broker_->port(), pings::shown, greeting::left);
  nameless.send("PING\r\n");
  EXPECT_EQ(nameless.read_until_closed(), "");
  // Different workers may report these lines, in either order.
  for (const char* line :
       {" - no PROXY header\n", "[DBG] 192.0.2.7:4711 - cid:4 - Client connection created\n"})
    EXPECT_TRUE(eventually([&] {
      return broker_->child().output().find(line) != std::string::npos;
    })) << line;
  const std::string log = broker_->child().output();
  EXPECT_EQ(log.find("[ERR]"), log.rfind("[ERR]")) << "probes are quiet";
}

INSTANTIATE_TEST_SUITE_P(on, operating,
                         testing::Values(transport::kernel, transport::tap, transport::oracle),
                         name_of);

}  // namespace
}  // namespace wirebird::system_tests
