#include "perf/load/figures/clock.hh"
#include "perf/load/wire/open_files.hh"
#include "tests/faults/control_plane.hh"
#include "tests/faults/health.hh"
#include "tests/faults/scenarios.hh"
#include "tests/faults/stage.hh"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include <arpa/inet.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>

namespace wirebird::faults {

namespace {

constexpr std::size_t open_files = 300;

std::string configuration_s27(run_size size) {
  return with_monitoring(size);
}

/// Clients that connect and say nothing.
std::vector<load::descriptor> connect_many(stage& on, std::size_t count) {
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(on.broker().port());
  ::inet_pton(AF_INET, on.broker().host().c_str(), &to.sin_addr);
  std::vector<load::descriptor> all;
  for (std::size_t i = 0; i < count; ++i) {
    all.emplace_back(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    static_cast<void>(
        ::connect(all.back().number(), reinterpret_cast<const sockaddr*>(&to), sizeof to));
  }
  return all;
}

bool logs(stage& on, const std::string& text, std::size_t from = 0) {
  return support::eventually([&] { return on.log().find(text, from) != std::string::npos; });
}

/// The file that the broker was told to read.
std::string path_of_configuration(stage& on) {
  std::ifstream file("/proc/" + std::to_string(on.broker().child().pid()) + "/cmdline");
  std::string word;
  while (std::getline(file, word, '\0') && word != "-c") continue;
  std::getline(file, word, '\0');
  return word;
}

// Files that are opened late: a configuration, a log, the log again when the first one was moved.
void open_late(stage& on) {
  const std::string path = path_of_configuration(on);
  const std::string log = path + ".log";
  const auto reload = [&](const std::string& more) {
    std::ofstream(path) << with_monitoring(run_size::ci) << more;
    on.broker().child().signal(SIGHUP);
  };
  reload("log_file: \"" + log + "\"\n");
  const auto appears = [&] {
    return support::eventually([&] { return std::filesystem::exists(log); });
  };
  on.judge().expect(appears(), "a reload opens configuration and log");
  std::filesystem::rename(log, log + ".1");
  on.broker().child().signal(SIGUSR1);
  on.judge().expect(appears(), "a log that was moved away is reopened");
  const std::size_t told = on.log().size();
  reload("");
  on.judge().expect(logs(on, "Reloaded server configuration", told), "the log is back on stderr");
  for (const std::string& each : {path, log, log + ".1"}) std::remove(each.c_str());
}

// Control is another program: it takes sockets, and descriptors for its start.
void replace_control(stage& on) {
  const pid_t control = child_of(on.broker().child().pid());
  on.broker().child().kill_child(control);
  const bool back = support::eventually(
      [&] { return is_gone(control) && http_get(on, "/healthz").status == 200; });
  on.judge().expect(back, "a control that ended is replaced");
}

// Even the reserved descriptors go: accepting stops, the log says so, and it starts again.
void take_the_rest(stage& on) {
  const std::size_t told = on.log().size();
  const pid_t broker = on.broker().child().pid();
  rlimit before{};
  ::prlimit(broker, RLIMIT_NOFILE, nullptr, &before);
  // As many as poll(2) needs; whatever number below is free, some clients take it.
  const rlimit none{16, before.rlim_max};
  ::prlimit(broker, RLIMIT_NOFILE, &none, nullptr);
  const std::vector<load::descriptor> late = connect_many(on, 20);
  on.judge().expect(logs(on, "too many open files", told), "a listener that rests is in the log");
  ::prlimit(broker, RLIMIT_NOFILE, &before, nullptr);
  on.judge().expect(logs(on, "New connections are accepted again", told), "and that it goes on");
}

void run_s27(stage& on) {
  on.judge().expect(logs(on, "300 files may be open"), "the log says that max_connections is less");
  const bool served = support::eventually([&] { return http_get(on, "/healthz").status == 200; });
  on.judge().expect(served, "/healthz before");
  health well;
  const int rounds = on.is_full() ? 60 : 3;
  for (int round = 0; round < rounds; ++round) {
    const std::vector<load::descriptor> idle = connect_many(on, 400);
    for (int i = 0; i < (on.is_full() ? 50 : 10); ++i) {
      static_cast<void>(support::eventually([] { return false; }, milliseconds(20)));
      well.look(on);
    }
    if (round > 0) continue;
    open_late(on);
    replace_control(on);
  }
  well.judge(on, "400 clients that only connect");
  take_the_rest(on);
}

}  // namespace

const scenario s27_few_open_files{
    .name = "S27",
    .title = "more clients than files may be open",
    .configuration = configuration_s27,
    .run = run_s27,
    .newcomers = false,
    .open_files = open_files,
};

}  // namespace wirebird::faults
