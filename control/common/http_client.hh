#pragma once

#include "control/cluster/types.hh"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/verb.hpp>

namespace wirebird::control {

/// HTTP/1.1 to one of several equal servers, one request at a time, in the thread that calls. It
/// keeps the connection. Failures are exceptions derived from std::exception; after one, the next
/// server is asked.
class http_client {
 public:
  using milliseconds = std::chrono::milliseconds;

  struct answer {
    unsigned status = 0;
    std::string body;
    std::string index;  ///< Consul's X-Consul-Index; empty: none
  };

  /// `servers`: at least one.
  explicit http_client(std::vector<host_port> servers) : servers_(std::move(servers)) {}

  /// A header that every request has from now on.
  void set_header(std::string name, std::string value);
  /// `limit`: for the whole answer.
  [[nodiscard]] answer ask(boost::beast::http::verb, const std::string& target,
                           const std::string& body = {}, milliseconds limit = usual_limit);
  /// POSTs, and reads an answer that has no end until `word` is in it or `limit` has passed.
  /// returns: whether the word came.
  bool wait_for(std::string_view word, const std::string& target, const std::string& body,
                milliseconds limit);
  /// Our address on the connection; empty: there is none.
  [[nodiscard]] std::string own_address();
  void disconnect();

  static constexpr milliseconds usual_limit{2000};

 private:
  void connect();
  void send(boost::beast::http::verb, const std::string& target, const std::string& body);
  /// Runs one asynchronous operation to its end. Throws if it fails.
  template <typename Start>
  void complete(Start start);

  std::vector<host_port> servers_;
  std::size_t next_ = 0;
  std::string place_;  ///< of the server that is asked, for complaints
  std::string header_name_, header_value_;
  boost::asio::io_context loop_{1};
  std::optional<boost::beast::tcp_stream> stream_;
  boost::beast::flat_buffer received_;
};

}  // namespace wirebird::control
