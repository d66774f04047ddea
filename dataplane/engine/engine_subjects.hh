#pragma once

#include "protocol/subject_sets.hh"

#include <string_view>

/// The subjects that a link to the storage engine treats specially.
namespace wirebird::engine {

/// The engine has its own copies of account tokens. It would refuse a real one, and another server
/// would store a copy in place of the real one.
[[nodiscard]] inline bool is_claims_update(std::string_view subject) noexcept {
  return subject.starts_with("$SYS.") && subject.ends_with(".CLAIMS.UPDATE");
}

/// Whether the subject is that of an event which announces the sender's end.
[[nodiscard]] inline bool is_end_event(std::string_view subject) noexcept {
  return subject.starts_with("$SYS.SERVER.") &&
         (subject.ends_with(".SHUTDOWN") || subject.ends_with(".LAMEDUCK"));
}

/// Other events would show the engine as a server of its own, and the keeper's requests to the
/// engine's ID would get a second answer from wirebird-control. The keeper may ask all servers.
[[nodiscard]] inline bool stays_in_engine(std::string_view subject) noexcept {
  if (subject.starts_with("$SYS.REQ.")) return !subject.starts_with("$SYS.REQ.SERVER.PING");
  return subject.starts_with("$SYS.SERVER.") || subject.starts_with("$SYS.ACCOUNT.");
}

/// Whether this is the interest of a JetStream domain in the creation of consumers.
[[nodiscard]] inline bool is_domain_api(std::string_view interest) noexcept {
  return interest.starts_with("$JS.") && protocol::overlap(interest, "$JS.*.API.CONSUMER.CREATE.>");
}

}  // namespace wirebird::engine
