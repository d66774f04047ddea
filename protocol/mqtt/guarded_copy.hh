#pragma once

#include "protocol/mqtt/envelopes.hh"
#include "protocol/subject.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Recognises the copies of an MQTT message that Wirebird makes in addition to those of
/// nats-server. Operators have no rules for their subjects, so the broker checks what they carry.
namespace wirebird::protocol::mqtt {

/// The second header of a copy that is stored for an importing account. The stream keeps it, so the
/// deliveries of consumers have it too. Its value is `-`, followed by an origin_tag() and a
/// domain if another server stores. A confined copy has `!` instead of `-`.
inline constexpr std::string_view imported_header = "Nmqtt-Imported";
/// The part of a reply subject that says that the response has a message of `$MQTT_msgs`.
inline constexpr std::string_view loaded_message_kind = "API.STREAM.MSG.GET";
/// The queue in which the members of a shared subscription get deliveries and relays.
inline constexpr std::string_view members_queue = "members";

struct guarded_copy {
  enum class form : std::uint8_t {
    write,     ///< an imported message on its way to the stream
    delivery,  ///< an imported message from a consumer
    relay,     ///< a live message in an envelope
    job,       ///< a message of a group's consumer in an envelope
    loaded,    ///< JetStream's response with a stored message, whose subject is unknown
  };

  form kind{};
  std::string_view subject{};  ///< of the live message
  std::string_view reply{};    ///< where the writer or the consumer expects an answer
  std::string_view address{};  ///< of a relay, a job or a loaded message
  bool is_imported = false;
  bool is_confined = false;  ///< a hub stores it only for its origin
  /// Of an imported message whose server has no JetStream of its own for it; otherwise empty.
  std::string_view origin{};
  std::string_view domain{};  ///< of the origin's stream
};

[[nodiscard]] inline bool may_be_guarded(std::string_view subject) noexcept {
  return !subject.empty() && subject.front() == '$' && subject.starts_with("$MQTT.");
}

/// A quick test for a header block as the publisher's server writes it.
[[nodiscard]] inline bool has_imported_header(std::string_view block) noexcept {
  constexpr std::size_t at = std::string_view("NATS/1.0\r\nNmqtt-Pub:1\r\n").size();
  return block.size() > at + imported_header.size() &&
         block.substr(at).starts_with(imported_header);
}

/// Whether this may be a relay, a job or a loaded message. The result depends only on the first two
/// tokens and on the number of tokens, so subjects that share a cached match agree in it.
[[nodiscard]] inline bool may_be_envelope(std::string_view subject) noexcept {
  constexpr std::size_t tokens_min = 7;  // with a subject of one token inside
  return subject.starts_with("$MQTT.JSA.") && count_tokens(subject) >= tokens_min;
}
/// Whether a subscription to this pattern may get one of these three forms.
[[nodiscard]] bool may_match_envelope(std::string_view pattern) noexcept;

/// `reply`: as it travels between servers. The result refers to the arguments.
[[nodiscard]] std::optional<guarded_copy> read_guarded_copy(std::string_view subject,
                                                            std::string_view reply,
                                                            std::string_view headers) noexcept;

/// What a message below `$MQTT.` reveals, whichever server has made it.
struct revealed_topics {
  std::string_view subject{};   ///< of the live message; empty: it carries none, or an unknown one
  std::string_view unmapped{};  ///< the subject before a mapping, if that is known and differs
  bool is_unknown = false;      ///< it is a response of JetStream, which may carry any message
};
/// `subject`: as a client sees it. The result refers to the arguments.
[[nodiscard]] revealed_topics topics_revealed_by(std::string_view subject,
                                                 std::string_view headers) noexcept;

[[nodiscard]] bool is_confined(std::string_view block) noexcept;
/// requires: the block of an imported copy.
[[nodiscard]] std::string with_confinement(std::string_view block, bool is_on);
/// Without this answer, a writer would wait, and deliveries would fill the window of their
/// consumer. returns: an empty text if the copy needs none.
[[nodiscard]] std::string_view answer_to_refused(const guarded_copy&);

/// `site`: the name of a cluster, or of a server without one.
[[nodiscard]] std::string site_tag(std::string_view site);
/// The result begins with the site_tag().
[[nodiscard]] std::string origin_tag(std::string_view site, std::string_view account);

/// returns: the subject on which the group's consumer delivers; empty if this is no group's job.
[[nodiscard]] std::string deliver_subject_of_job(std::string_view ack_subject);
/// The same for the interest with which a member asks other members for jobs.
[[nodiscard]] std::string deliver_subject_of_idle(std::string_view subject);

}  // namespace wirebird::protocol::mqtt
