#pragma once

#include "dataplane/auth/rules.hh"
#include "dataplane/broker/message/publication.hh"
#include "protocol/mqtt/guarded_copy.hh"

#include <optional>
#include <string>
#include <string_view>

/// Which clients and accounts get a guarded copy of an MQTT message; see mqtt/ACCESS.md. The rules
/// for links are in link/link_copies.cc. Any other message passes all of these checks.
namespace wirebird::broker {

using protocol::mqtt::guarded_copy, protocol::mqtt::may_be_guarded;

/// The result may refer to `buffer`.
[[nodiscard]] std::optional<guarded_copy> guarded_copy_of(const publication&, std::string& buffer);

/// Whether the rules permit a subscription to this subject, and the delivery of its messages.
[[nodiscard]] bool permits_reading(const auth::permission&, std::string_view subject,
                                   std::string_view queue = {}) noexcept;
[[nodiscard]] bool permits_everything(const auth::permission&, std::string_view queue) noexcept;

/// Whether the live message of the copy would pass these import rules of routes. A replica of the
/// stream brings a copy to this server without their check, so they also apply where it leaves.
[[nodiscard]] bool routes_admit(const auth::permission&, const publication&, const guarded_copy&);

[[nodiscard]] bool client_may_get_copy(const subscription&, const publication&);
/// `renamed`: the subject that the import gives the message.
[[nodiscard]] bool stream_import_takes_copy(const publication&, const account_state& importer,
                                            std::string_view renamed);
[[nodiscard]] bool service_import_takes_copy(const publication&, const account_state& exporter,
                                             std::string_view renamed);

}  // namespace wirebird::broker
