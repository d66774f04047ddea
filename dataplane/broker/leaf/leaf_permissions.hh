#pragma once

#include "dataplane/auth/rules.hh"
#include "dataplane/broker/message/link_output.hh"
#include "protocol/route/info.hh"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// Which subjects of JetStream stay on each side of a leaf connection.
enum class jetstream_border : std::uint8_t {
  none,     ///< the connection joins two parts of one JetStream
  api,      ///< `$JS.API.>`, `$KV.>` and `$OBJ.>`
  cluster,  ///< those, and `$JSC.>` and `$NRG.>` of the system account
};

/// Which subjects below `$MQTT.` are added to the allow lists of a leaf connection.
enum class mqtt_subjects : std::uint8_t {
  none,
  deliveries,  ///< those on which sessions receive their messages of QoS 1 and 2
  all,
};

/// returns: the rules as INFO has them; a rule for a queue group is `SUBJECT QUEUE`.
[[nodiscard]] protocol::subject_rules as_subject_rules(const auth::permission&);

/// What may cross one leaf connection, in each direction. The permissions of the user on the
/// accepting side are enforced there; the dialling side learns them and filters what it sends.
/// Deny lists and the border of JetStream drop messages silently. Lives in the session.
class leaf_permissions {
 public:
  enum class decision : std::uint8_t {
    passes,
    dropped,    ///< by a deny list or the border
    violation,  ///< of the user's permissions
  };

  /// The connection was accepted for a user with permissions. returns: those that now apply.
  const auth::permissions& set_user(auth::permissions, mqtt_subjects);
  /// The connection was dialled, and the peer has told its permissions.
  void learn(const protocol::subject_rules& imports, const protocol::subject_rules& exports,
             mqtt_subjects);
  void deny_incoming(std::span<const std::string> subjects);
  void deny_outgoing(std::span<const std::string> subjects);
  void set_border(jetstream_border border) noexcept { border_ = border; }

  [[nodiscard]] bool is_dialled() const noexcept { return is_dialled_; }
  [[nodiscard]] bool lets_out(std::string_view subject, std::string_view queue) const;
  /// Whether lets_out() holds for every subject that does not begin with `$` or `_GR_`.
  [[nodiscard]] bool lets_all_ordinary_out() const;
  /// As link_filter::lets_return(). Only `deny_exports` makes this exception, because the hub
  /// cannot tell a return from a new message.
  [[nodiscard]] bool lets_return(std::string_view subject) const;
  /// Whether every subject of the pattern may cross in this direction, for every queue group.
  /// Only the end that has dialled knows all rules, so the answer is false at the other.
  [[nodiscard]] bool carries_all(std::string_view pattern, link_direction) const;
  /// Whether every subject but server_subjects may cross, in both directions.
  [[nodiscard]] bool is_open() const;
  /// Whether the user may receive this subject only because it is the delivery subject of an MQTT
  /// session. The peer must then name it, so that a wildcard cannot read other sites' sessions.
  [[nodiscard]] bool needs_literal_interest(std::string_view subject, std::string_view queue) const;
  /// For a message of the peer.
  [[nodiscard]] decision lets_in(std::string_view subject) const;
  /// For interest of the peer. A wildcard is no violation: its messages are filtered.
  [[nodiscard]] decision takes_interest(std::string_view subject, std::string_view queue) const;
  /// Whether the peer may send some message for this interest.
  [[nodiscard]] bool may_announce(std::string_view subject, std::string_view queue) const;
  /// Whether the lists permit a message with this subject that travels under another one.
  [[nodiscard]] bool permits_content(std::string_view subject, bool is_outgoing) const;
  /// Whether any deny rule, for either direction, covers this subject.
  [[nodiscard]] bool denies(std::string_view subject) const;
  /// Whether a deny rule of this server covers the peer's messages with this subject.
  [[nodiscard]] bool denies_input(std::string_view subject) const;

 private:
  /// Whether the message that MQTT relays under this subject, if any, may pass.
  [[nodiscard]] bool permits_carried(std::string_view outer, bool is_outgoing) const;
  /// Whether the border keeps back all that the subject matches.
  [[nodiscard]] bool is_behind_border(std::string_view subject) const noexcept;

  std::unique_ptr<const auth::permissions> user_;  ///< null: everything is permitted
  auth::permissions learnt_;                       ///< of this server's user on the other side
  /// The user's rules for subscribing, before mqtt_subjects::deliveries extended them.
  auth::permission configured_subscribe_;
  auth::permission incoming_;
  auth::permission outgoing_;
  jetstream_border border_ = jetstream_border::api;
  bool is_dialled_ = false;
};

}  // namespace wirebird::broker
