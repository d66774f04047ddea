#pragma once

#include "control/daemon/plane/events.hh"
#include "protocol/plane/memory_layout.hh"
#include "protocol/plane/messages.hh"

#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

namespace wirebird::control {

/// Control's end of the link to wirebird. On the loop.
class link {
 public:
  /// wirebird's first message. The receiver owns the descriptors.
  struct greeting {
    int memory;
    int relayed;                 ///< a seqpacket socket: each packet carries one HTTP connection
    std::vector<int> listeners;  ///< listening sockets for pages, unchecked
    std::string_view state;      ///< the state that an earlier control saved
  };
  struct callbacks {
    std::function<void(greeting)> on_hello;
    /// wirebird accepted or refused the order with this id.
    std::function<void(std::uint32_t id, bool is_accepted, std::string_view text)> on_answer;
    /// wirebird is older than the message with this id and does not know its type.
    std::function<void(std::uint32_t id)> on_unsupported;
    std::function<void(plane_event)> on_event;
    std::function<void(client_report)> on_account_client{};
    std::function<void()> on_lame_duck{};
    /// The server is about to end and wants to hear `end_is_told`.
    std::function<void()> on_ending{};
    /// Everything that wirebird says about routes. Views are valid during the call.
    std::function<void(const protocol::plane::from_wirebird&)> on_route_event{};
    /// wirebird has ended.
    std::function<void()> on_end;
    /// wirebird uses another version of the link.
    std::function<void(std::uint64_t version)> on_other_version;
  };

  /// Takes over `descriptor`, a connected seqpacket socket.
  link(boost::asio::io_context&, int descriptor, callbacks);

  void start() { wait(); }
  /// returns: false when the socket's buffer is full; then nothing was sent.
  bool send(std::string_view packet);
  /// Sends the packet as soon as the buffer has room. Its sender needs a timeout, because the queue
  /// is bounded against a wirebird that hangs.
  void post(std::string packet);
  /// Asks for all unconfirmed client events, and ignores those that are still on their way.
  void follow_clients();

 private:
  void wait();
  /// returns: false when no more messages wait.
  [[nodiscard]] bool receive();
  void take(std::span<const char> packet, std::vector<int> descriptors);
  void take_hello(const protocol::plane::hello&, std::vector<int> descriptors);
  void take_known(const protocol::plane::message_view&, const protocol::plane::from_wirebird&);
  void take_client(const protocol::plane::account_client&, bool has_more);
  void send_posted();
  void take_answer(const protocol::plane::message_view&, bool is_taken, std::string_view text);

  boost::asio::posix::stream_descriptor socket_;
  callbacks callbacks_;
  bool greeted_ = false;
  std::uint32_t in_parts_ = 0;  ///< id of the answer that has come in part
  std::string parts_;
  std::deque<std::string> posted_;
  std::uint64_t epoch_ = 0;
  std::string client_details_;  ///< of an event that has come in part
};

}  // namespace wirebird::control
