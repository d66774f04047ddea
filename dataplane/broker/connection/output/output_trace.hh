#pragma once

#include <string_view>

namespace wirebird::broker {

class subscriber;

// The protocol trace of output, in nats-server's form. requires: options say trace.

/// A reply to an operation, or a PING. INFO is left out.
void trace_reply(const subscriber&, std::string_view bytes);
/// A MSG or HMSG line.
void trace_delivery(const subscriber&, std::string_view line);

}  // namespace wirebird::broker
