#pragma once

#include "dataplane/broker/options.hh"
#include "dataplane/broker/subjects/subscriptions.hh"

#include <string>
#include <string_view>

namespace wirebird::broker {

/// Appends RS+ or RS- for one change of this server's interest, if peers may learn of it.
void append_interest_line(std::string& lines, const options&, const interest_change&);

/// Whether the permissions of routes let interest in this subject pass, in either account.
/// `subject`: as the table has it.
[[nodiscard]] bool may_cross(const auth::permission&, std::string_view subject);

}  // namespace wirebird::broker
