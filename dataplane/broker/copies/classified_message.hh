#pragma once

#include "dataplane/auth/rules.hh"
#include "dataplane/broker/copies/marks.hh"
#include "dataplane/broker/copies/receivers.hh"
#include "dataplane/broker/message/publication.hh"

#include <optional>
#include <string>

namespace wirebird::broker {

using protocol::mqtt::guarded_copy;

/// A message, and the guarded copy that it is, if any. This is the only place in the broker that
/// parses a copy, and only the rules of this folder use it.
///
/// The copy refers to the message and to this object, which therefore cannot move. The message must
/// outlive this object and must not change meanwhile.
class classified_message {
 public:
  explicit classified_message(const publication&);
  classified_message(const classified_message&) = delete;
  classified_message& operator=(const classified_message&) = delete;

  [[nodiscard]] const publication& message() const noexcept { return message_; }
  [[nodiscard]] bool is_copy() const noexcept { return copy_.has_value(); }
  /// requires: is_copy(), as do the following functions.
  [[nodiscard]] const guarded_copy& copy() const noexcept {
    check(copy_.has_value());
    return *copy_;
  }
  /// Whether the live message would pass these import rules of routes. A replica of the stream
  /// brings a copy to this server without their check, so they also apply where it leaves.
  [[nodiscard]] bool passes_route_imports(const auth::permission&) const;
  /// `subject`: as a client sees it. The message need not be a guarded copy.
  [[nodiscard]] protocol::mqtt::revealed_topics topics(std::string_view subject) const noexcept {
    return protocol::mqtt::topics_revealed_by(subject, block_);
  }
  /// returns: what tells the sender that the addressee will not get the copy.
  [[nodiscard]] refusal_answer answer_to_refusal() const;

 private:
  const publication& message_;
  std::string headers_;  ///< if they do not lie in one piece
  std::string_view block_;
  std::optional<guarded_copy> copy_;
};

}  // namespace wirebird::broker
