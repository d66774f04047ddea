#include "control/discovery/search.hh"

#include "control/discovery/dns.hh"
#include "control/discovery/registry.hh"

#include <algorithm>
#include <array>
#include <atomic>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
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
class findings {
 public:
  explicit findings(int socket) : socket_(socket) {}

  void set(const std::string& source, std::set<host_port> servers) {
    const std::lock_guard lock(mutex_);
    std::set<host_port>& known = by_source_[source];
    if (known == servers) return;
    known = std::move(servers);
    std::set<host_port> all;
    for (const auto& [name, some] : by_source_) all.insert(some.begin(), some.end());
    std::string packet(1, found_packet);
    for (const host_port& each : all)
      if (packet.size() < search_packet_max - 512) packet += each.text() + "\n";
    send_packet(packet);
  }

  void log(const std::string& source, const std::string& text) {
    const std::lock_guard lock(mutex_);
    send_packet(log_packet + ("discovery: " + source + ": " + text));
  }

 private:
  void send_packet(const std::string& packet) const {
    static_cast<void>(send(socket_, packet.data(), packet.size(), MSG_NOSIGNAL));
  }

  const int socket_;
  std::mutex mutex_;
  std::map<std::string, std::set<host_port>> by_source_;
};

/// Repeats `step`, which returns the pause until the next one, for ever. The first failure of each
/// row of failures is worth a line in the log.
void repeat(findings& into, const std::string& source, const std::function<milliseconds()>& step) {
  for (bool has_failed = false;;) {
    milliseconds pause = pause_after_failure;
    try {
      pause = step();
      if (std::exchange(has_failed, false)) into.log(source, "answers again");
    } catch (const std::exception& failure) {
      if (!std::exchange(has_failed, true)) into.log(source, failure.what());
    }
    std::this_thread::sleep_for(pause);
  }
}

void follow_name(findings& into, const discovery_settings& settings, const std::string& name) {
  constexpr seconds often{1}, rarely{60};
  repeat(into, name, [&]() -> milliseconds {
    dns::answer found = dns(settings.dns_server).look_up(name);
    if (!found.servers.empty()) into.set(name, std::move(found.servers));
    return std::clamp(found.ttl, often, rarely);
  });
}

void follow_registry(findings& into, registry& in, const std::string& own_id) {
  constexpr milliseconds pause{100};  // a registry that answers at once shall not be flooded
  repeat(into, in.name(), [&] {
    constexpr std::size_t host_bytes_max = 255;
    std::set<host_port> servers;
    for (const server_entry& each : in.next_view())
      if (const host_port where = host_port::parse(each.route);
          where.port != 0 && where.host.size() <= host_bytes_max && each.id != own_id)
        servers.insert(where);
    into.set(in.name(), std::move(servers));
    return pause;
  });
}

/// This server's announcement in one registry.
class announcement {
 public:
  explicit announcement(std::unique_ptr<registry> in) : in_(std::move(in)) {}

  /// Each renewal waits for a sign of life that is newer than the pause before it.
  void keep(findings& into, seconds ttl) {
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
  void withdraw() {
    const std::lock_guard lock(mutex_);
    is_withdrawn_ = true;
    try {
      in_->withdraw();
    } catch (const std::exception&) {
      return;  // the time to live ends it
    }
  }

 private:
  std::mutex mutex_;
  std::unique_ptr<registry> in_;
  bool is_withdrawn_ = false;
  std::atomic<int> signs_of_life_ = 0;
};

/// Withdraws from all registries at once: one that is down must not hold up the others.
void withdraw_all(std::vector<std::unique_ptr<announcement>>& all) {
  std::vector<std::thread> threads;
  for (const auto& each : all) threads.emplace_back([&one = *each] { one.withdraw(); });
  for (std::thread& each : threads) each.join();
}

}  // namespace

void search(int socket, const discovery_settings& settings) {
  static findings found(socket);
  std::vector<std::unique_ptr<announcement>> announcements;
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
    if (has_server_ended || order == withdraw_order) withdraw_all(announcements);
    if (has_server_ended) _exit(0);
    if (has_order || waited[0].revents == 0) continue;
    // Control ends with wirebird, but another one may follow and announce this server again.
    constexpr int moment_ms = 100;
    if (poll(&waited[1], 1, moment_ms) == 1) withdraw_all(announcements);
    _exit(0);
  }
}

}  // namespace wirebird::control
