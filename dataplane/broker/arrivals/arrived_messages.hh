#pragma once

#include "dataplane/broker/bridge/account_bridge.hh"
#include "dataplane/broker/fanout/fanout.hh"
#include "dataplane/broker/lanes/lane_batch.hh"
#include "dataplane/broker/tracing/tracer.hh"

#include <cstdint>
#include <string_view>

namespace wirebird::broker {

/// Delivers the records of messages from other workers (lanes/lane_batch.hh). The publisher's
/// worker has chosen the links and the queue groups. If a chosen member is gone, this class
/// redirects the message to another one. One worker.
class arrived_messages {
 public:
  struct collaborators {
    counters& counts;
    local_accounts& tenants;
    const connection_index& connections;
    stored_message_pool& messages;
    const bool& is_shut_down;
    subscriptions& interest;
    const link_interest& linked;
    worker_links& lanes;
    batch_output& output;
    receiver_choice& choice;
    fanout& fanouts;
    account_bridge& bridge;
    tracer& traces;
  };
  explicit arrived_messages(const collaborators& with) noexcept : with_(with) {}

  /// returns: false if the lane has stalled before the end of the record.
  [[nodiscard]] bool deliver(worker_link& from, byte_view record, instant now);
  /// Must follow the last deliver(), before the worker does anything else.
  void close_outlets() { with_.output.end(); }
  /// One target of a request that was published on this worker has no responder.
  void on_no_responders(const crossing::no_responders&, instant now);

 private:
  void set_publisher(publication&, const lane_batch&, std::string_view source, instant now);
  /// Copies a large message out of the sender's memory. returns: false without memory.
  [[nodiscard]] bool copy_pieces(publication&, const lane_batch&);
  // Each of these delivers the entry at `at`, and returns the position behind it.
  [[nodiscard]] const char* take_message(publication&, const char* at, instant now);
  [[nodiscard]] const char* take_link_text(publication&, const char* at, instant now);
  [[nodiscard]] const char* take_item(publication&, const lane_batch&, const char* at, instant now);
  /// Delivers a lane_message that outlets have not taken for all its receivers; see
  /// fanout::progress.
  void finish_message(publication&, match_result& plan, std::string_view group, std::size_t done,
                      drawn_member, bool asks, instant now);
  /// Reads the messages back for a link that is closed, lags or takes no headers.
  void deliver_singly(publication&, const lane_link_text&, std::string_view text, instant now);
  /// Delivers the item to `links_` and to the plain subscriptions of `plan`, which may be null.
  void finish(publication&, match_result* plan, std::size_t done, std::uint64_t question,
              instant now);
  /// Serves a queue group, or adds the link that does to `links_`.
  void serve_group(publication&, const destination&, std::uint64_t question, instant now,
                   drawn_member = {});
  /// Notes in the trail that the link of this step cannot take the message, and chooses again.
  void on_step_refused(const publication&, const destination& chosen, std::uint64_t question,
                       instant now);
  /// Tries the other members one after another; then reports to the publisher. `skips_self`: the
  /// members of this worker have not had their turn yet.
  void on_member_gone(publication&, const destination& chosen, std::uint64_t question, instant now,
                      bool skips_self = false);

  collaborators with_;
  // These describe the record that is being read.
  worker_link* lane_ = nullptr;
  std::size_t messages_ = 0;
  message_origin origin_;
  link_source source_;
  destinations links_;  ///< of the item that is being read
};

}  // namespace wirebird::broker
