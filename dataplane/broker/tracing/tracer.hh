#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/insight/message_trace.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/tenants/local_accounts.hh"
#include "protocol/server_info.hh"
#include "protocol/trace_headers.hh"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

class heap_rules;
class own_messages;

/// Begins the traces of messages, and publishes their events. One worker.
///
/// A traced message takes the same way as any other, alone and with `publisher_ref::trace` set.
/// Batches end in front of it, and only messages that were gathered singly can begin a trace. A
/// message that names a destination is either traced or gets `trace disabled` there, so another
/// server never publishes to a destination that this one has not checked.
class tracer {
 public:
  struct collaborators {
    const options& rules;
    counters& counts;
    local_accounts& tenants;
    const heap_rules& heap;
    own_messages& own;
    random& choices;
    message_builder builder;
  };
  tracer(collaborators with, const protocol::server_info& identity) noexcept
      : with_(std::move(with)), identity_(&identity) {}
  ~tracer();
  tracer(const tracer&) = delete;
  tracer& operator=(const tracer&) = delete;

  /// The identity, here and in the constructor, has to live until the next one is set.
  void set_identity(const protocol::server_info& identity) noexcept { identity_ = &identity; }

  /// returns: what a single message with headers asks for. Its destination is empty if the message
  /// is not to be traced after all. lifetime: until the next call.
  [[nodiscard]] std::optional<protocol::trace_request> read_request(const publication&,
                                                                    bool is_from_client);
  /// Attaches a trace to the message, or disables its request. settle() has to follow.
  /// returns: whether the message is to be published.
  [[nodiscard]] bool begin(publication&, const protocol::trace_request&,
                           const client_identity& from, instant now);
  /// The connection was refused an operation, maybe the message that begin() has seen.
  void on_refusal(std::string_view text);
  /// Continues the trace of a message from another worker. settle() has to follow.
  void join(publication&, trace_record&, instant now);
  /// Finishes the traces that no fan-out carries any more. requires: no fan-out is running.
  void settle(instant now);
  [[nodiscard]] bool has_traces() const noexcept { return !traces_.empty(); }

 private:
  /// Replaces the message by a copy with this destination. returns: false without memory.
  [[nodiscard]] bool set_destination(publication&, std::string_view destination);
  [[nodiscard]] std::string time_of(instant) const;
  void publish_event(const trace_record&, instant now);

  collaborators with_;
  std::vector<std::unique_ptr<message_trace>> traces_;  ///< oldest first
  message_trace* arriving_ = nullptr;                   ///< between begin() and settle()
  std::string headers_;                                 ///< that read_request() has read
  const protocol::server_info* identity_;
};

}  // namespace wirebird::broker
