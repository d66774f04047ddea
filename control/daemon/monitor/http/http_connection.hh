#pragma once

#include "control/daemon/monitor/http/http_server.hh"

#include <memory>
#include <optional>
#include <string>

#include <boost/beast/core/basic_stream.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

namespace wirebird::control {

/// One HTTP client. Its pending operations keep it alive. On the loop. The PROXY line, the head and
/// the body of a request have limits of size and time; the body is ignored.
class http_connection : public std::enable_shared_from_this<http_connection> {
 public:
  using protocol = boost::asio::generic::stream_protocol;

  http_connection(protocol::socket, http_server&);
  ~http_connection();
  http_connection(const http_connection&) = delete;
  http_connection& operator=(const http_connection&) = delete;

  void start();

 private:
  void read_proxy_line();
  void take_proxy_line();
  /// returns: the peer's address from the kernel, for a client without a PROXY line.
  [[nodiscard]] std::string peer_address();
  void read_request();
  void read_body(boost::beast::error_code);
  void on_request(boost::beast::error_code, bool is_first_byte);
  void answer();
  void dispatch(login_state);
  void write(page);
  template <typename Response>
  void send(std::shared_ptr<Response>);
  /// Reads the next request once the socket has free space. Otherwise each client that sends
  /// requests without reading would keep a whole response in this process.
  void await_writable();
  /// Sends the end, and keeps the socket until the client or the relay closes it: what they have
  /// not read would be lost with it.
  void close();
  void await_end();

  boost::beast::basic_stream<protocol> stream_;
  boost::beast::flat_buffer buffer_;
  std::optional<boost::beast::http::request_parser<boost::beast::http::string_body>> parser_;
  http_server& server_;
  std::string address_;    ///< of the client; empty on `control_socket`
  bool must_end_ = false;  ///< closes after the next answer
};

}  // namespace wirebird::control
