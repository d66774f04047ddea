#pragma once

#include "dataplane/broker/connection/subscriber.hh"
#include "protocol/route/flow.hh"

namespace wirebird::broker {

/// Writes a line whose loss is harmless, and asks for a flush. returns: false without memory.
inline bool try_send(subscriber& link, const protocol::flow_op& op) {
  if (!link.is_open() || !link.output().append_copy(as_bytes(protocol::flow_line(op).text())))
    return false;
  link.flow().flushes.add(link);
  return true;
}

}  // namespace wirebird::broker
