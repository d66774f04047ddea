#pragma once

#include "dataplane/auth/rules.hh"

#include <cstdint>
#include <string_view>

/// The one predicate about permissions, for every path on which a subject comes in or goes out.
/// Cost: a few steps for each token, however many rules there are; no allocation. Any thread.
namespace wirebird::auth {

/// Whether a client may publish to this literal subject. Replies that only `allow_responses`
/// permits are the caller's to know.
[[nodiscard]] bool may_publish(const permissions&, std::string_view subject) noexcept;
/// The same for a leaf node, whose server calls the streams of MQTT on behalf of its devices.
[[nodiscard]] bool may_publish_on_link(const permissions&, std::string_view subject) noexcept;

/// Whether a deny rule applies to some messages for this queue group, which may be empty.
[[nodiscard]] bool denies_some_subject(const permission&, std::string_view queue = {}) noexcept;
/// Whether this is a JetStream call for a stream of MQTT by a user that is denied some subject.
/// These streams hold every topic, and their responses cannot be filtered by topic.
[[nodiscard]] bool bypasses_denied_topics(const permissions&, std::string_view subject) noexcept;

enum class subscribe_verdict : std::uint8_t {
  refused,
  allowed,
  filtered,  ///< allowed, but single messages are not: ask may_deliver() for each
};

/// Whether everything that the subject matches may be received: a rule of `allow` must include it
/// whole, so `foo.*` does not permit `foo.>`. Refused as well when a rule of `deny` includes it
/// whole. `queue`: empty for a plain subscription, which needs a rule without a queue group; a
/// queue subscription must be of a group named where rules that name groups speak of its subject.
[[nodiscard]] subscribe_verdict may_subscribe(const permission&, std::string_view subject,
                                              std::string_view queue) noexcept;
/// The same for a subscription of a client. Only here is literal_token more than plain text, so
/// this must not decide whether a message may be read in another way.
[[nodiscard]] subscribe_verdict may_subscribe(const permissions&, std::string_view subject,
                                              std::string_view queue) noexcept;

/// Whether a message on this literal subject may go to a subscription that was allowed.
[[nodiscard]] bool may_deliver(const permission&, std::string_view subject,
                               std::string_view queue) noexcept;
[[nodiscard]] inline bool may_deliver(const permissions& of, std::string_view subject,
                                      std::string_view queue) noexcept {
  return may_deliver(of.subscribe, subject, queue);
}
/// Whether the rules permit a subscription to this subject, and the delivery of its messages.
[[nodiscard]] bool may_read(const permission&, std::string_view subject,
                            std::string_view queue = {}) noexcept;

/// Whether literal_token is in a list that reads it as plain text.
[[nodiscard]] bool misplaces_literal_token(const permissions&, bool is_link) noexcept;
[[nodiscard]] std::string literal_token_warning(std::string_view place);

}  // namespace wirebird::auth
