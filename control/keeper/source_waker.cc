#include "control/keeper/source_waker.hh"

#include "control/keeper/engine_report.hh"
#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

namespace wirebird::agent {

namespace {

/// Bounds the reloads that unstable leaf nodes cause.
constexpr duration waking_pause = std::chrono::seconds(3);
constexpr duration greeting_time_max = std::chrono::seconds(3);
/// With `info_on_connect`, the engine waits for a second INFO before it uses the connection.
constexpr std::string_view hub_greeting =
    R"(INFO {"server_id":"keeper","client_id":1,"leafnode_urls":[],"info_on_connect":true})"
    "\r\n";

bool is_readable_by(const owned_descriptor& source, instant deadline) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - worker::read_clock());
  pollfd waited{source.get(), POLLIN, 0};
  return left.count() > 0 && poll(&waited, 1, static_cast<int>(left.count())) > 0;
}

}  // namespace

void source_waker::on_leaf(instant now) noexcept {
  due_ = std::max(now, earliest_);
}

config::plain_remotes source_waker::open(const engine_access& engine, instant now) {
  due_ = never;
  earliest_ = now + waking_pause;
  const auto accounts = accounts_with_silent_sources(engine);
  if (!accounts || accounts->empty()) return {};
  listener_.reset(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  auto* const name = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  if (::bind(listener_.get(), name, size) != 0 || ::listen(listener_.get(), SOMAXCONN) != 0 ||
      getsockname(listener_.get(), name, &size) != 0)
    return {};
  remotes_ = accounts->size();
  return {ntohs(address.sin_port), *accounts};
}

void source_waker::greet() {
  const instant deadline = worker::read_clock() + greeting_time_max;
  for (; remotes_ > 0 && is_readable_by(listener_, deadline); --remotes_) {
    const owned_descriptor remote(accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (send(remote.get(), hub_greeting.data(), hub_greeting.size(), MSG_NOSIGNAL) < 0) continue;
    std::array<char, 4096> login{};  // it shows that the engine has read the greeting
    if (is_readable_by(remote, deadline)) recv(remote.get(), login.data(), login.size(), 0);
  }
  remotes_ = 0;
}

}  // namespace wirebird::agent
