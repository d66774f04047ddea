#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/system/error_code.hpp>

namespace wirebird::control {

/// Where HTTP connections come from. On the loop.
class connection_source {
 public:
  using socket = boost::asio::generic::stream_protocol::socket;
  using receiver = std::function<void(boost::system::error_code, socket)>;

  virtual ~connection_source() = default;
  /// Calls `take` once, with the next connection or an error. requires: no earlier call is open.
  virtual void next(receiver take) = 0;
};

/// Accepts connections at a listening stream socket of `family`, which it takes over.
[[nodiscard]] std::unique_ptr<connection_source> accepted_connections(boost::asio::io_context&,
                                                                      int descriptor, int family);
/// Receives connections from wirebird, one with each packet of a seqpacket socket, which it takes
/// over. `take_other` gets the sockets that are no HTTP client's, with the text of their packets.
[[nodiscard]] std::unique_ptr<connection_source> relayed_connections(
    boost::asio::io_context&, int descriptor,
    std::function<void(std::string_view, connection_source::socket)> take_other);

}  // namespace wirebird::control
