#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::control::gateway {

/// A request or a response of HTTP/1.x without its framing, which the gateway always writes anew.
struct message {
  std::string method, target;
  unsigned status = 0;
  /// Lines `Name: value CR LF` that may pass, except those that have members below.
  std::string fields;
  std::string traceparent, forwarded_for, accept_version, location;
  std::optional<std::uint64_t> content_length;
  std::string body;  ///< as far as it has come; the owner may take it away at any time
  bool is_http_1_1 = true;
  bool has_host = false;
  bool keeps_alive = false;
  bool expects_continue = false;
};

/// Reads the requests or the responses of one connection. One thread.
template <bool IsRequest>
class message_reader {
 public:
  enum class progress : std::uint8_t {
    in_head,
    in_body,
    done,
    malformed,
    unknown_coding,
    long_head,
    long_body
  };

  message_reader();
  ~message_reader();

  /// Before each message. `is_head_only`: it is the response to HEAD.
  void begin(std::uint64_t body_bytes_max, bool is_head_only = false);
  /// Takes the next bytes, and keeps those behind the message for the next one.
  /// requires: all calls since begin() returned `in_head` or `in_body`.
  [[nodiscard]] progress read(std::string_view bytes);
  /// returns: whether the end of the connection is the regular end of this message.
  [[nodiscard]] bool ends_with_connection() const;

  [[nodiscard]] message& get() noexcept { return message_; }
  [[nodiscard]] bool has_unread() const noexcept { return !unread_.empty(); }
  /// The memory of its buffers.
  [[nodiscard]] std::size_t held_bytes() const noexcept;

 private:
  class parser;
  [[nodiscard]] progress parse(std::string_view& input);

  message message_;
  std::unique_ptr<parser> parser_;
  std::string unread_;
  std::size_t searched_ = 0;  ///< the end of the head begins in none of the first so many bytes
};

using request_reader = message_reader<true>;
using response_reader = message_reader<false>;

/// Empties a buffer, and frees it if it is large.
void recycle(std::string& buffer);
void append_field(std::string& fields, std::string_view name, std::string_view value);
/// Calls `visit` with the name and the value of each line that append_field() has written.
template <typename Visitor>
void for_each_field(std::string_view fields, Visitor visit) {
  while (!fields.empty()) {
    const std::size_t colon = fields.find(':'), end = fields.find("\r\n");
    visit(fields.substr(0, colon), fields.substr(colon + 2, end - colon - 2));
    fields.remove_prefix(end + 2);
  }
}
/// returns: the value of the first such line with this name.
[[nodiscard]] std::optional<std::string_view> find_field(std::string_view fields,
                                                         std::string_view name);
/// Compares names of fields, in which the case of letters means nothing.
[[nodiscard]] bool is_same_name(std::string_view, std::string_view);
/// returns: whether a header of a NATS message may become a field of a response: HTTP can carry it,
/// and it is none that the gateway writes.
[[nodiscard]] bool may_become_field(std::string_view name, std::string_view value);
/// returns: `Not Found` for 404.
[[nodiscard]] std::string_view reason_of(unsigned status);

}  // namespace wirebird::control::gateway
