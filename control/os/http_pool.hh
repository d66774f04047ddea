#pragma once

#include "control/os/event_loop.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

struct ssl_ctx_st;

namespace wirebird::agent {

/// The asynchronous HTTP client: libcurl's connections on an event loop. It uses no proxy, whatever
/// the environment says. Only the loop's thread may use it.
class http_pool {
 public:
  struct pem_file {
    std::string path{};  ///< empty: none
    std::string text{};  ///< empty: libcurl reads the file
  };
  struct request {
    std::string url;
    duration timeout;       ///< includes the wait for a free connection
    std::size_t bytes_max;  ///< of the response's body, and of its header
    std::string method = "GET";
    std::string body{};
    std::vector<std::string> headers{};
    duration connect_timeout{};  ///< if it is set, `timeout` begins with the connection
    bool follows_redirects = true;
    std::vector<std::string> stop_at{};  ///< the body ends as soon as it has one of these texts
    pem_file ca{}, certificate{}, key{};
    bool verifies_server = true;
    /// SHA-256 of the public keys that the server may have, in base64. If there are any, the
    /// request and each redirection need HTTPS.
    std::vector<std::string> pinned_keys{};
    /// If set, it loads `ca` and verifies the host name in place of libcurl. It may throw.
    std::function<void(ssl_ctx_st*)> prepare_tls{};
  };
  enum class failure : std::uint8_t { none, timeout, too_large, other };
  struct response {
    failure failed = failure::none;
    std::string error;  ///< describes the failure
    unsigned status = 0;
    std::string body;
    std::map<std::string, std::string> headers;  ///< names in lower case
    std::string local_address;
  };
  using receiver = std::function<void(response)>;

  /// A limit of 0 means none. throws: std::runtime_error if libcurl cannot be loaded.
  explicit http_pool(event_loop&, long connections_max = 0, long per_host_max = 0);
  ~http_pool();

  /// The loop calls the receiver once, later. The pool outlives the handle.
  [[nodiscard]] event_loop::handle send(request, receiver);

 private:
  class transfer;

  static int on_socket(void* easy, int socket, int events, void* self, void*);
  static int on_timer(void* multi, long timeout_ms, void* self);
  void perform(int socket);

  event_loop& loop_;
  void* multi_;
  std::map<int, descriptor_watch> sockets_;
  event_loop::handle timer_;
};

}  // namespace wirebird::agent
