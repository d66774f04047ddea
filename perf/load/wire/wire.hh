// The connections of a run. The client library connects and logs in; the modes then read and write
// its channels themselves, because they send prepared batches and check the server's exact bytes.
#pragma once

#include "client/failure.hh"
#include "client/nic/own_stack.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "perf/load/options.hh"
#include "protocol/server_info.hh"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <sys/epoll.h>
#include <sys/types.h>

namespace wirebird::load {

[[nodiscard]] server_address address_of(const client::server_url&);

struct connect_error : start_error {
  connect_error(client::cause why, const std::string& text) : start_error(text), kind(why) {}

  client::cause kind;
};

// Connections have numbers. One thread.
class wire {
 public:
  // Each call returns settings that share no state with earlier ones, so each thread has its own.
  using settings_source = std::function<client::connect_settings()>;

  // `stack`: null for the kernel's TCP. requires: no connection is open.
  void configure(settings_source, std::shared_ptr<client::own_stack> stack);
  [[nodiscard]] const settings_source& source() const { return source_; }

  // Waits until the server has accepted the login and the SUB lines. `login`: USER:PASSWORD, or
  // empty for that of the settings. throws: std::runtime_error.
  [[nodiscard]] int connect(const server_address&, std::string_view subscriptions,
                            std::string_view login, bool takes_headers, bool takes_no_responders);
  // Of the first connection since configure(). requires: there was one.
  [[nodiscard]] const protocol::server_info& first_info() const { return *info_; }
  // Of the latest connection. requires: there was one.
  [[nodiscard]] const protocol::server_info& latest_info() const { return latest_info_; }
  [[nodiscard]] bool is_latest_secure() const { return is_latest_secure_; }
  // Whether wait() reports the connection for as long as it has input, even with EPOLLET.
  [[nodiscard]] bool is_polled(int number) { return at(number).is_polled; }
  // Ends the output of a socket, so that the server closes it. returns: whether it is a socket.
  [[nodiscard]] bool hang_up(int number);
  void close(int number) noexcept;

  // As send(2) and recv(2) without waiting: -1 and errno.
  [[nodiscard]] ssize_t send(int number, std::string_view bytes);
  [[nodiscard]] ssize_t receive(int number, std::span<char> into);

  // As epoll_ctl(2) and epoll_wait(2), for all connections that were added: `index` comes back with
  // an event. `timeout`: 0: does not wait. lifetime: until the next call. throws: start_error.
  void add(int number, std::uint32_t events, std::uint64_t index);
  [[nodiscard]] std::span<const epoll_event> wait(nanoseconds timeout);
  // Moves bytes where no kernel does. Events are left for wait().
  void advance();

  // Totals of the time that wait() has polled without result, and that it has blocked.
  [[nodiscard]] nanoseconds time_spun() const { return spun_; }
  [[nodiscard]] nanoseconds time_slept() const { return slept_; }

 private:
  struct entry {
    std::unique_ptr<client::channel> channel{};
    std::string unread{};  // came with the end of the handshake
    std::uint32_t events = 0;
    std::uint64_t index = 0;
    bool is_polled = false;
    bool is_refused = true;
  };

  [[nodiscard]] entry& at(int number) { return entries_[static_cast<std::size_t>(number)]; }
  [[nodiscard]] client::server_url url_of(const server_address&) const;
  void collect_polled_events();
  void collect_socket_events(nanoseconds timeout);
  [[nodiscard]] int wait_for_sockets(std::span<epoll_event> ready, nanoseconds timeout);
  void count_spinning(bool has_spun);

  settings_source source_;
  client::connect_settings settings_;
  std::shared_ptr<client::own_stack> stack_;
  std::optional<protocol::server_info> info_;
  protocol::server_info latest_info_;
  bool is_latest_secure_ = false;
  std::vector<entry> entries_;
  std::vector<int> polled_;    // added connections without a descriptor
  std::vector<int> rings_;     // all connections over shared memory
  std::vector<int> buffered_;  // these may have input which epoll cannot see
  owned_descriptor epoll_;     // none until a socket is added
  std::vector<epoll_event> events_;
  nanoseconds spun_ = 0;
  nanoseconds slept_ = 0;
  nanoseconds empty_poll_at_ = 0;  // 0: there has been work since
};

// The one that this thread uses.
[[nodiscard]] wire& the_wire();

}  // namespace wirebird::load
