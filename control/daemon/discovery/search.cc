#include "control/daemon/discovery/search.hh"

#include "control/daemon/discovery/name_watch.hh"
#include "control/os/child_process.hh"
#include "control/registry/registry.hh"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace wirebird::control {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr seconds pause_after_failure{1};

/// What all threads have found so far; each keeps its last view when it finds nothing. Any thread.
class search_results {
 public:
  explicit search_results(int socket) : socket_(socket) {}

  void set(const std::string& source, found_routes servers) {
    const std::lock_guard lock(mutex_);
    const bool is_first = !by_source_.contains(source);
    found_routes& known = by_source_[source];
    if (is_first || known.size() != servers.size())
      send_packet(count_packet + source + "\n" + std::to_string(servers.size()));
    if (known == servers) return;
    known = std::move(servers);
    found_routes all;
    for (const auto& [from, some] : by_source_)
      for (const auto& [where, name] : some)
        if (std::string& kept = all[where]; kept.empty()) kept = name;
    std::string packet(1, found_packet);
    for (const auto& [where, name] : all) {
      const std::string line = where.text() + " " + name + "\n";
      if (packet.size() + line.size() <= search_packet_max) packet += line;
    }
    send_packet(packet);
  }

  void log(const std::string& source, const std::string& text) {
    const std::lock_guard lock(mutex_);
    send_packet(log_packet + ("discovery: " + source + ": " + text));
  }

  void send_packet(const std::string& packet) const {
    static_cast<void>(send(socket_, packet.data(), packet.size(), MSG_NOSIGNAL));
  }

 private:
  const int socket_;
  std::mutex mutex_;
  std::map<std::string, found_routes> by_source_;
};

/// Logs the first of a series of failures, a change of their cause, and the end of the series.
class failure_log {
 public:
  failure_log(search_results& into, std::string source) : into_(into), source_(std::move(source)) {}

  /// `error`: empty for a success.
  void note(const std::string& error) {
    constexpr seconds change_interval_min{10};
    const auto now = std::chrono::steady_clock::now();
    if (error == logged_) return;
    if (!error.empty() && !logged_.empty() && now - logged_at_ < change_interval_min) return;
    logged_ = error;
    logged_at_ = now;
    into_.log(source_, error.empty() ? "answers again" : error);
    into_.send_packet(error_packet + source_ + "\n" + error);
  }

 private:
  search_results& into_;
  std::string source_;
  std::string logged_;  ///< the last error; empty after a success
  std::chrono::steady_clock::time_point logged_at_{};
};

/// Repeats `step`, which returns the pause until the next one, for ever.
void repeat(search_results& into, const std::string& source,
            const std::function<milliseconds()>& step) {
  for (failure_log failures(into, source);;) {
    milliseconds pause = pause_after_failure;
    try {
      pause = step();
      failures.note("");
    } catch (const std::exception& failure) {
      failures.note(failure.what());
    }
    std::this_thread::sleep_for(pause);
  }
}

void follow_name(search_results& into, const discovery_settings& settings,
                 const std::string& name) {
  name_watch watch(name, settings.dns_server);
  failure_log failures(into, name);
  repeat(into, name, [&]() -> milliseconds {
    name_watch::view found = watch.look_up();
    failures.note(found.error);
    if (!found.routes.empty()) into.set(name, std::move(found.routes));
    return found.pause;
  });
}

void follow_registry(search_results& into, registry& in, const std::string& own_id) {
  constexpr milliseconds pause{100};  // a registry that answers at once shall not be flooded
  repeat(into, in.name(), [&] {
    constexpr std::size_t host_bytes_max = 255;
    found_routes servers;
    for (const server_entry& each : in.next_view())
      if (const host_port where = host_port::parse(each.route);
          where.port != 0 && where.host.size() <= host_bytes_max &&
          where.host.find_first_of(" \n") == std::string::npos && each.id != own_id)
        servers.try_emplace(where);
    into.set(in.name(), std::move(servers));
    return pause;
  });
}

/// This server's announcement in one registry.
class announcement {
 public:
  explicit announcement(std::unique_ptr<registry> in) : in_(std::move(in)) {}

  /// Each renewal waits for a sign of life that is newer than the pause before it.
  void keep(search_results& into, seconds ttl) {
    bool is_first = true;
    repeat(into, in_->name() + ": this server", [&]() -> milliseconds {
      if (!std::exchange(is_first, false)) signs_of_life_.wait(signs_of_life_.load());
      const std::lock_guard lock(mutex_);
      if (!is_withdrawn_) in_->announce();
      return milliseconds(ttl) / 4;
    });
  }
  void on_sign_of_life() {
    ++signs_of_life_;
    signs_of_life_.notify_one();
  }
  void withdraw(search_results& into) {
    const std::lock_guard lock(mutex_);
    is_withdrawn_ = true;
    try {
      in_->withdraw();
    } catch (const std::exception& failure) {
      into.log(in_->name(),
               std::string("this server stays listed until its ttl ends: ") + failure.what());
    }
  }

 private:
  std::mutex mutex_;
  std::unique_ptr<registry> in_;
  bool is_withdrawn_ = false;
  std::atomic<int> signs_of_life_ = 0;
};

/// Withdraws from all registries at once: one that is down must not hold up the others.
void withdraw_all(search_results& into, std::vector<std::unique_ptr<announcement>>& all) {
  std::vector<std::thread> threads;
  for (const auto& each : all) threads.emplace_back([&one = *each, &into] { one.withdraw(into); });
  for (std::thread& each : threads) each.join();
}

void warn_of_clear_text(search_results& into, const std::string& source,
                        const std::vector<http_endpoint>& servers) {
  for (const http_endpoint& each : servers) {
    const bool is_local = each.host == "localhost" || each.host == "::1" ||
                          (each.is_address() && each.host.starts_with("127."));
    if (!each.is_secure && !is_local)
      into.log(source, "the secret travels unencrypted to " + each.text() + ": use https://");
  }
}

/// Waits a moment for wirebird to end. `pidfd`: -1 before Linux 5.3.
bool ends_soon(int pidfd, pid_t server) {
  constexpr int moment_ms = 100;
  pollfd waited{pidfd, POLLIN, 0};
  if (poll(&waited, 1, moment_ms) == 1) return true;
  return pidfd < 0 && kill(server, 0) != 0 && errno == ESRCH;
}

}  // namespace

void search(int socket, const discovery_settings& settings) {
  static search_results found(socket);
  std::vector<std::unique_ptr<announcement>> announcements;
  if (!settings.etcd_user.empty()) warn_of_clear_text(found, "etcd", settings.etcd);
  if (!settings.consul_token_file.empty()) warn_of_clear_text(found, "consul", settings.consul);
  for (const std::string& name : settings.dns)
    std::thread([&settings, name] { follow_name(found, settings, name); }).detach();
  for (auto& each : make_registries(settings)) {
    std::shared_ptr<registry> in = std::move(each);
    std::thread([in, &settings] { follow_registry(found, *in, settings.self.id); }).detach();
  }
  for (auto& each : make_registries(settings))
    announcements.push_back(std::make_unique<announcement>(std::move(each)));
  const auto server = static_cast<int>(syscall(SYS_pidfd_open, settings.server_pid, 0));
  std::array<pollfd, 2> waited{{{socket, POLLIN, 0}, {server, POLLIN, 0}}};
  for (bool is_announced = false;;) {
    poll(waited.data(), waited.size(), -1);
    const bool has_server_ended = waited[1].revents != 0;
    char order = 0;
    const bool has_order = waited[0].revents != 0 && recv(socket, &order, 1, 0) == 1;
    if (order == announce_order && !std::exchange(is_announced, true))
      for (const auto& each : announcements)
        std::thread([&one = *each, &settings] { one.keep(found, settings.ttl); }).detach();
    if (order == announce_order)
      for (const auto& each : announcements) each->on_sign_of_life();
    if (has_server_ended || order == withdraw_order || order == end_order)
      withdraw_all(found, announcements);
    if (order == end_order) found.send_packet({withdrawn_packet});
    if (has_server_ended) agent::exit_without_cleanup(0);
    if (has_order || waited[0].revents == 0) continue;
    // Control ends with wirebird, but another one may follow and announce this server again.
    if (ends_soon(server, settings.server_pid)) withdraw_all(found, announcements);
    agent::exit_without_cleanup(0);
  }
}

}  // namespace wirebird::control
