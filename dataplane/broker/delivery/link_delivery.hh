#pragma once

#include "dataplane/broker/copies/receivers.hh"
#include "dataplane/broker/delivery/message_writer.hh"
#include "dataplane/broker/message/destinations.hh"
#include "dataplane/broker/message/link_output.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "dataplane/broker/message/rescue_limits.hh"
#include "dataplane/broker/subjects/link_interest.hh"
#include "protocol/route/ops.hh"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// Writes the items of the open batch to links of this worker, in the spelling of each link.
class link_delivery {
 public:
  link_delivery(const delivery_collaborators& with, const link_interest& linked) noexcept
      : with_(with), linked_(linked), writer_(with) {}

  /// Writes each message once for all destinations of one peer. returns: whether the link has taken
  /// a message. It has not if it is closed, or if it lacks the permission or the memory.
  bool to(std::span<const destination> of_one_peer, const publication&);
  /// returns: room for finished bytes in the outlet of the link, or null if the link is closed or
  /// needs a checked delivery. `tally`: see outlet::tally_of(). `has_request`: see
  /// is_reply_of_client().
  [[nodiscard]] char* take(std::uint64_t peer, std::size_t bytes, bool has_headers,
                           bool has_request, std::uint64_t tally) {
    const link_peer* const found = linked_.find(peer);
    subscriber* const link = found == nullptr ? nullptr : found->output->connection;
    if (link == nullptr) [[unlikely]]
      return nullptr;
    if (!link->cursor().has_room(bytes, has_headers)) [[unlikely]]
      if (!open(*found->output, has_headers, bytes)) return nullptr;
    if (has_request)
      found->output->on_request(with_.tenants, *with_.batch.from.account, with_.batch.now);
    return link->cursor().take(bytes, tally);
  }
  /// Whether the link is open and may get the message for this destination.
  [[nodiscard]] bool accepts(const destination& one, const publication& message) {
    const link_peer* const peer = linked_.find(one.peer);
    return peer != nullptr && peer->output->connection != nullptr &&
           (one.passes == 0 ||
            (one.step == search_step::none ? may_rescue_over(*peer, message, linked_.census())
                                           : !would_delay_link(*peer, message))) &&
           (!has_rules(*peer) || !subject_at(*peer, message, one.group).empty());
  }
  [[nodiscard]] const search_place& place() const noexcept { return with_.place; }
  /// Tells the sender of a guarded copy that its addressee will not get it.
  void post(const refusal_answer&) const;
  /// No member of this queue group has taken the message.
  void on_unserved(const publication&, std::string_view queue) const;

 private:
  /// What has become of the messages of an item, from the worst case to the best.
  enum class outcome : std::uint8_t {
    refused,  ///< the link is closed, or lacks the memory
    dropped,  ///< the link has taken them, and its back_pressure has dropped and counted them
    taken,
  };

  /// A link, and what the messages are called there.
  struct target {
    const link_output& link;
    subscriber& connection;
    account_state& account;
    std::string_view subject;
    std::string_view queues;
    std::size_t refusals = 0;  ///< see refusal_marks
  };

  [[nodiscard]] static bool has_rules(const link_peer& peer) noexcept {
    return peer.is_import || peer.output->filter != nullptr;
  }
  /// returns: the subject under which the peer gets the message; empty if it must not get it.
  /// lifetime: until the next transform of a subject.
  [[nodiscard]] std::string_view subject_at(const link_peer&, const publication&,
                                            std::string_view queue);
  /// returns: the names of the groups as a line has them.
  [[nodiscard]] std::string_view join_groups(std::span<const destination>);
  /// Divides the groups among as many lines as the peer needs.
  [[nodiscard]] bool write_in_parts(const link_peer&, target, std::span<const destination>,
                                    const publication&);
  /// Whether the link gets the reply subject and the headers as they are, and no origin.
  [[nodiscard]] bool is_verbatim(const link_output&, const publication&) const noexcept;
  [[nodiscard]] bool open(const link_output&, bool has_headers, std::size_t bytes);
  [[nodiscard]] bool deliver(const link_peer&, std::span<const destination>, const publication&);
  /// Writes one line for each step of a search, and leaves out what a site has published itself.
  [[nodiscard]] bool deliver_apart(const link_peer&, std::span<const destination>,
                                   const publication&);
  /// `trail`: ends the names of the line, unless it is empty. `adds_mark`: see refusal_marks.
  [[nodiscard]] bool deliver_together(const link_peer&, std::span<const destination>,
                                      const publication&, std::string_view trail, bool adds_mark);
  /// Writes the messages with the changes that the link needs.
  [[nodiscard]] bool write_for(const link_peer&, const target&, const publication&);
  /// Writes the messages with their headers as they are.
  [[nodiscard]] outcome write(const target&, const publication&);
  [[nodiscard]] bool make_room(subscriber& link);
  [[nodiscard]] protocol::route_message_op line_for(const target&,
                                                    const publication&) const noexcept;

  // link_delivery_headers.cc
  [[nodiscard]] bool write_edited_statsz(const target&, const publication&);
  /// Applies link_output::replaces_requester.
  [[nodiscard]] outcome write_with_requester(const target&, const publication&);
  /// `ends_trace`: the message crosses a stream import without `allow_trace`.
  [[nodiscard]] bool write_traced(const target&, const publication&, bool ends_trace);
  [[nodiscard]] outcome write_with_headers(const target&, const publication&,
                                           std::string_view block);

  delivery_collaborators with_;
  const link_interest& linked_;
  message_writer writer_;
  std::string queues_;                 ///< for reuse
  std::vector<destination> together_;  ///< likewise
};

}  // namespace wirebird::broker
