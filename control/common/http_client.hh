#pragma once

#include "control/common/host_port.hh"
#include "protocol/credentials/tls_files.hh"

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/beast/http/verb.hpp>

namespace wirebird::control {

/// A server that speaks HTTP or HTTPS.
struct http_endpoint : host_port {
  bool is_secure = false;
  std::string authorization{};  ///< the value of that header in each request; may be empty

  /// `text`: `[http://|https://]host:port`. returns: port 0 for malformed text.
  [[nodiscard]] static http_endpoint parse(std::string_view text);
  /// Another server, with the same scheme and login.
  [[nodiscard]] http_endpoint at(const host_port& other) const {
    return {other, is_secure, authorization};
  }
  [[nodiscard]] bool operator==(const http_endpoint&) const = default;
};

/// HTTP for one of several equivalent servers: one request at a time, in the calling thread,
/// over a connection that is kept. It uses no proxy, whatever the environment says, and follows no
/// redirect. Failures are exceptions derived from std::exception that name the server.
class http_client {
 public:
  using milliseconds = std::chrono::milliseconds;
  using verb = boost::beast::http::verb;

  struct request {
    verb method = verb::get;
    std::string target{};
    std::string body{};                  ///< JSON
    milliseconds limit = usual_limit;    ///< for the whole response, once connected
    std::vector<std::string> stop_at{};  ///< for a stream: reading ends at one of these texts, and
                                         ///< reaching `limit` is no failure
  };
  struct answer {
    unsigned status = 0;
    std::string body{};
    std::map<std::string, std::string> headers{};  ///< names in lower case

    /// returns: the status and an excerpt of the body, as one printable line.
    [[nodiscard]] std::string summary() const;
  };

  /// `servers`: at least one.
  explicit http_client(const std::vector<host_port>& servers);
  http_client(std::vector<http_endpoint> servers, tls_files);
  ~http_client();
  http_client(const http_client&) = delete;
  http_client& operator=(const http_client&) = delete;

  /// Sets the one additional header of all further requests. An empty value removes it.
  void set_header(const std::string& name, const std::string& value);
  /// Asks the server that answered last. If that fails or answers with a status from 500 on, each
  /// other server is tried once; the outcome is that of the last one tried.
  [[nodiscard]] answer ask(const request&);
  [[nodiscard]] answer ask(verb method, const std::string& target, const std::string& body = {},
                           milliseconds limit = usual_limit) {
    return ask({method, target, body, limit});
  }
  /// Asks only the server with this index.
  [[nodiscard]] answer ask_server(std::size_t index, const request&);
  /// returns: the index of the server that ask() tries first.
  [[nodiscard]] std::size_t current_server() const noexcept { return current_; }
  /// returns: our address on the last connection; empty if there was none.
  [[nodiscard]] const std::string& own_address() const noexcept { return own_address_; }

  static constexpr milliseconds usual_limit{2000};

 private:
  struct connection_cache;

  std::vector<http_endpoint> servers_;
  tls_files tls_;
  std::size_t current_ = 0;
  std::string header_;
  std::string own_address_;
  std::unique_ptr<connection_cache> connections_;
};

}  // namespace wirebird::control
