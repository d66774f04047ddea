#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/publish/publication.hh"
#include "protocol/route/ops.hh"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace wirebird::broker {

class subscriber;
struct link_output;

/// Writes a run of messages to one link after another, in the spelling of each, once per link.
/// Lives for one run.
class route_delivery {
 public:
  /// A link, and what the messages are called there.
  struct target {
    const link_output& link;
    account_state& account;
    std::string_view subject;  ///< empty: their own
    bool ends_trace = false;   ///< they cross a stream import without `allow_trace`
  };

  /// `links`: their number; a large payload for a single one is not shared.
  route_delivery(flow_state&, publication&, std::size_t links, instant now);

  /// `plain`: the peer wants all messages, and not only those of `groups`. `names`: memory for
  /// reuse. returns: those that the link has got; fewer if there was no memory, or it is closed.
  [[nodiscard]] message_set to(const target&, bool plain, std::span<const chosen_group> groups,
                               std::string& names);

 private:
  using run_message = protocol::publish_run::message;

  /// As to(), with the messages as they are.
  [[nodiscard]] message_set write(const target&, bool plain, std::span<const chosen_group> groups,
                                  std::string& names);
  // In delivery_traced.cc: these change headers.
  /// As to(), for a traced message with one header replaced. It notes nothing.
  [[nodiscard]] message_set to_with_header(const target&, bool plain,
                                           std::span<const chosen_group> groups, std::string& names,
                                           std::string_view header, std::string_view value);
  /// As to(), with the next `Nats-Trace-Hop`.
  [[nodiscard]] message_set to_traced(const target&, bool plain,
                                      std::span<const chosen_group> groups, std::string& names);
  /// As to(), for link_output::replaces_requester.
  [[nodiscard]] message_set to_other_account(const target&, bool plain,
                                             std::span<const chosen_group> groups,
                                             std::string& names);
  /// returns: whether the link can take output.
  [[nodiscard]] bool make_room(subscriber& link);
  /// Whether a reply of the run may gain or lose the prefix `_GR_` on this link.
  [[nodiscard]] bool changes_replies(const target&) const noexcept;
  /// Whether the tails of the run are copied as they are.
  [[nodiscard]] bool keeps_tails(const subscriber& link) const noexcept;
  /// Counts what was written, and a failure unless that `is_all`.
  void finish(subscriber& link, account_state&, message_set written, std::size_t bytes,
              bool is_all);
  [[nodiscard]] bool write_with_tail(subscriber& link, const target&, std::string_view queues,
                                     const run_message&);
  /// returns: the number of messages for which there was room.
  [[nodiscard]] std::size_t write_all(subscriber& link, const target&, std::string_view queues);
  [[nodiscard]] bool write_one(subscriber& link, const target&, std::string_view queues,
                               const run_message&);
  [[nodiscard]] protocol::route_message_op line_of(const target&, const run_message&,
                                                   std::string_view queues) const noexcept;
  /// returns: the origin cluster that the lines name; empty: none.
  [[nodiscard]] std::string_view origin_for(const target&) const noexcept;

  flow_state& flow_;
  publication& message_;
  instant now_;
  bool shares_;  ///< the payload is appended by reference
};

}  // namespace wirebird::broker
