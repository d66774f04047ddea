#pragma once

#include "client/operation.hh"
#include "client/settings.hh"

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::client {

/// The subscription for the replies to requests, of which one at a time is open.
///
/// A reply usually has the subject that its request has named. A pull consumer's message has its
/// stored subject instead, so only the subscription identifies its request. The session therefore
/// closes the inbox whenever such a message may still come, and the next request opens another.
/// A request that may be a pull gets an unused inbox, and other requests ignore stored messages.
class reply_inbox {
 public:
  enum class denial : std::uint8_t {
    none,         ///< the error is about another operation
    of_publish,   ///< the server has discarded the request
    of_the_rest,  ///< the error is about the inbox or the connection
  };

  explicit reply_inbox(const connect_settings&);

  /// Call it before begin_request(). returns: whether the inbox must be closed first.
  [[nodiscard]] bool prepare_for(const protocol::message_view& request) noexcept;
  /// Whether the last request on this subject behind unconfirmed messages was answered.
  [[nodiscard]] bool was_permitted(std::string_view subject) const noexcept;
  /// Begins a request. returns: whether that has opened the inbox, whose SUB must then be sent.
  /// `is_only_publish`: the server has confirmed all messages before the request.
  [[nodiscard]] bool begin_request(std::string_view subject, bool is_only_publish);
  /// returns: the UNSUB to send. It is valid until the next request.
  [[nodiscard]] std::string_view close();
  /// Empty while the inbox is closed.
  [[nodiscard]] std::string_view subscribe_line() const noexcept {
    return is_open_ ? std::string_view(line_) : "";
  }
  [[nodiscard]] std::string_view reply_subject() const noexcept { return reply_subject_; }

  [[nodiscard]] bool is_answer(const operation& reply) const noexcept {
    return reply.subscription == id_ &&
           (reply.message.subject == reply_subject_ ||
            (takes_stored_ && !reply.message.subject.starts_with(prefix())));
  }
  /// returns: whether a stored message may follow this answer.
  [[nodiscard]] bool end_request(const protocol::message_view& answer) noexcept;
  /// Judges an -ERR. `follows_pong`: a PONG has confirmed all messages before the request.
  [[nodiscard]] denial classify(std::string_view error, bool follows_pong) const;

 private:
  static constexpr std::size_t request_digits = 16;

  [[nodiscard]] std::string_view prefix() const noexcept {
    return {reply_subject_.data(), reply_subject_.size() - request_digits};
  }
  void end_line_with_id();

  std::string reply_subject_, request_subject_, line_;
  std::uint64_t id_ = 0, inboxes_ = 0, requests_ = 0;
  bool is_open_ = false, is_only_publish_ = false, is_pull_ = false;
  bool is_new_ = false;   ///< the latest request has opened it, and not in place of another
  bool is_used_ = false;  ///< it has had an answer
  bool takes_stored_ = false;
  std::array<std::size_t, 256> permitted_{};  ///< a direct-mapped cache of subject hashes
  /// Hashes of the subjects that gave an ordinary reply to the payload of a pull. When this is
  /// full, further ones share the inbox, which spares the cluster a subscription for each request.
  std::array<std::size_t, 64> services_{};
  std::size_t service_count_ = 0;
  std::size_t new_service_ = 0;  ///< the hash that an ordinary reply adds, or 0
};

/// Whether the server answers with this that the subject of a request has no subscription.
[[nodiscard]] bool means_no_responders(const protocol::message_view&) noexcept;

}  // namespace wirebird::client
