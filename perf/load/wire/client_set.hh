// Connections whose messages a mode checks itself, byte for byte. This class buffers their input
// and output, and handles every line that is not a message. One thread.
#pragma once

#include "perf/load/wire/connection.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::load {

class client_set {
 public:
  /// Removes what belongs to messages from the front of a client's input, or calls fail().
  using message_check = std::function<void(std::size_t client, std::string_view& input)>;

  static constexpr nanoseconds usual_patience = 1'000'000;

  explicit client_set(message_check check);

  /// Connects, logs in and subscribes. Clients are numbered from 0. throws: start_error.
  void add(const server_address&, std::string_view subscriptions, std::string_view login);
  /// requires: watch() has not been called on either set.
  void move_last_to(client_set& other) {
    other.clients_.push_back(std::move(clients_.back()));
    clients_.pop_back();
  }
  /// Registers all clients for poll(). No other connections may be registered with the wire.
  void watch(std::uint32_t events = EPOLLIN);
  [[nodiscard]] std::size_t size() const { return clients_.size(); }
  [[nodiscard]] bool is_polled(std::size_t client) const {
    return the_wire().is_polled(clients_[client].link.number());
  }

  /// `text`: whole operations. What the socket does not take follows in poll().
  void send(std::size_t client, std::string_view text);
  [[nodiscard]] bool is_sending(std::size_t client) const {
    return !clients_[client].output.empty();
  }
  /// Reads once, without waiting.
  void read(std::size_t client);
  /// Continues output and reads what has arrived. Waits at most `patience`.
  void poll(nanoseconds patience = usual_patience);
  /// Makes two round trips on each connection, so that a surplus message is seen too.
  void finish(nanoseconds timeout);
  /// Removes all clients, and waits until the server has closed their sockets. They then no longer
  /// count against its limits.
  void leave(nanoseconds timeout);

  /// Only the first fault is kept.
  void fail(std::size_t client, const std::string& why);
  [[nodiscard]] bool has_failed() const { return !fault_.empty(); }
  [[nodiscard]] const std::string& fault() const { return fault_; }

 private:
  struct member {
    connection link;
    std::string input{};  ///< an incomplete line or message
    std::string output{};
    bool awaits_pong = false;
  };

  /// returns: how many bytes the socket took.
  [[nodiscard]] std::size_t write(std::size_t client, std::string_view text);
  /// returns: whether it removed a line.
  [[nodiscard]] bool take_line(std::size_t client, std::string_view& input);

  message_check check_;
  std::vector<member> clients_;
  std::vector<char> scratch_;
  std::string fault_;
};

/// returns: the first bytes, with \xNN for those that are not printable ASCII.
[[nodiscard]] std::string excerpt_of(std::string_view bytes, std::size_t count = 100);

}  // namespace wirebird::load
