#pragma once

#include "dataplane/auth/rules.hh"
#include "dataplane/broker/copies/marks.hh"
#include "dataplane/broker/message/publication.hh"
#include "dataplane/broker/subjects/link_peer.hh"

#include <string_view>

/// The question that the broker asks about a copy of an MQTT message: may_receive(message,
/// receiver). Any other message passes, after one test of its subject. README.md has the rules.
namespace wirebird::broker {

// In each receiver, `subject` is the one under which that receiver would get the message.

struct client_receiver {
  const subscription& by;
  std::string_view subject;
};

/// An account that gets the message through a stream import.
struct importing_account {
  const account_state& account;
  std::string_view subject;
};

/// A subscriber in such an account.
struct importing_subscriber {
  const subscription& by;
  const accounts::import_rule& through;
  std::string_view subject;
};

/// An account that gets the message as a request, through a service import.
struct exporting_account {
  const account_state& account;
  std::string_view subject;
};

/// requires: an open link of this worker, whose link_filter has let the message out.
struct link_receiver {
  const link_peer& peer;
  std::string_view subject;
  std::string_view queue;
};

/// A message that the server has to publish after a refusal. Without it, a writer would wait, and
/// deliveries would fill the window of their consumer. `subject` refers to the refused message.
struct refusal_answer {
  account_state* account = nullptr;
  std::string_view subject{};
  std::string_view text{};  ///< empty: the refusal needs no answer
};

struct link_verdict {
  bool passes = true;
  refusal_answer answer{};
};

// The rules behind may_receive(), which only it calls.
[[nodiscard]] bool check_copy(const publication&, client_receiver);
[[nodiscard]] bool check_copy(const publication&, importing_account);
[[nodiscard]] bool check_copy(const publication&, importing_subscriber);
[[nodiscard]] bool check_copy(const publication&, exporting_account);
[[nodiscard]] link_verdict check_copy(const publication&, link_receiver);

/// A consumer may deliver a copy on any subject, so the subject that the client sees decides.
[[nodiscard]] inline bool may_receive(const publication& message, client_receiver to) {
  return !may_be_guarded(to.subject) || check_copy(message, to);
}
[[nodiscard]] inline bool may_receive(const publication& message, importing_subscriber to) {
  return !may_be_guarded(message.item.subject) || check_copy(message, to);
}
[[nodiscard]] inline bool may_receive(const publication& message, exporting_account to) {
  return !may_be_guarded(message.item.subject) || check_copy(message, to);
}
[[nodiscard]] inline link_verdict may_receive(const publication& message, link_receiver to) {
  return may_be_guarded(message.item.subject) ? check_copy(message, to) : link_verdict{};
}

/// Whether the message is a guarded copy. requires: may_be_guarded().
[[nodiscard]] bool is_guarded_copy(const publication&);
/// returns: the answer to a message that no member of this queue group has taken.
[[nodiscard]] refusal_answer answer_to_unserved(const publication&, std::string_view queue);
/// Whether a permitted subscription may match a copy whose content these rules deny.
[[nodiscard]] bool may_match_denied_copy(const auth::permission&, std::string_view pattern,
                                         std::string_view queue) noexcept;

}  // namespace wirebird::broker
