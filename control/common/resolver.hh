#pragma once

#include <deque>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

namespace wirebird::control {

/// Runs dns::addresses_of() in a child process, because the sandbox of control forbids sockets and
/// files. On the loop.
class resolver {
 public:
  /// `addresses`: IPv4 and IPv6, each once; empty if the lookup failed.
  using callback =
      std::function<void(const std::string& host, const std::vector<std::string>& addresses)>;

  /// Starts the child. `on_end`: the child has ended, and the sandbox allows no other one.
  /// requires: this process has one thread and is not in its sandbox yet.
  resolver(boost::asio::io_context&, callback, std::function<void()> on_end);

  /// Calls back later. A second lookup of the same host shares the answer. `is_urgent`: comes
  /// before others that wait.
  void resolve(const std::string& host, bool is_urgent);

  /// returns: whether `host` has only letters, digits, `.`, `-` and `_`, and is short enough.
  [[nodiscard]] static bool is_name(std::string_view host) noexcept;

  /// Lookups at a time; others wait.
  static constexpr std::size_t lookups_max = 16;

 private:
  void receive();
  void take_answer(std::string_view packet);
  void finish(const std::string& host, const std::vector<std::string>& addresses);
  void send_next();

  boost::asio::posix::stream_descriptor socket_;
  callback done_;
  std::function<void()> on_end_;
  std::set<std::string> open_;
  std::deque<std::string> waiting_;
};

}  // namespace wirebird::control
