#pragma once

#include "dataplane/stream/websocket_link.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// The opening handshake of WebSocket (RFC 6455 4.2), as a function from text to text. Any thread.
namespace wirebird::upgrade {

/// Of a request, cookies included; the limit of Node.js, twice that of nginx for one header.
inline constexpr std::size_t head_bytes_max = 16 * 1024;

/// Which requests a listener accepts, and what it answers.
struct rules {
  bool is_secure = false;                    ///< over TLS: a Host without a port means 443, not 80
  bool same_origin = false;                  ///< Origin must have the host and port of Host
  std::vector<std::string> allowed_origins;  ///< URLs; empty: all
  bool compression = false;                  ///< permessage-deflate (RFC 7692) may be agreed
  stream::cookie_login cookie_names;         ///< an empty name matches no cookie
  std::vector<std::pair<std::string, std::string>> headers;  ///< added to each 101 response
  bool serves_leaf_nodes = false;
  bool serves_mqtt = false;
};

struct outcome {
  std::string response;       ///< to send, whether accepted or not
  std::string_view refusal;   ///< a constant for the log; empty: accepted
  bool is_forbidden = false;  ///< refused for its origin
  bool compresses = false;    ///< permessage-deflate without context takeover is agreed
  stream::cookie_login cookies;
  std::optional<ip_address> forwarded_for;  ///< the first X-Forwarded-For, if it is one address
  bool is_leaf = false;
  bool has_no_masking = false;  ///< a leaf node may send frames without a mask
  bool is_mqtt = false;
};

/// The first handshake would load OpenSSL's providers, which takes milliseconds. This does it
/// ahead.
void prepare_handshakes();

/// `head`: any bytes; a request up to and with its empty line. Uses the heap.
[[nodiscard]] outcome answer(std::string_view head, const rules&) noexcept;

/// The request of a leaf node.
struct request_terms {
  std::string host;  ///< with the port
  std::string path;  ///< in front of `/leafnode`
  bool asks_for_no_masking = false;
  bool asks_for_compression = false;
  std::array<std::uint8_t, 16> key{};  ///< random
};

struct response_outcome {
  std::string fault;  ///< empty: the connection is upgraded
  bool has_no_masking = false;
  bool compresses = false;
};

[[nodiscard]] std::string request_for(const request_terms&);
/// `head`: any bytes; a response up to and with its empty line. Uses the heap.
[[nodiscard]] response_outcome read_response(std::string_view head, const request_terms&) noexcept;

}  // namespace wirebird::upgrade
