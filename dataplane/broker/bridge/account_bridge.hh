#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/api/message_taps.hh"
#include "dataplane/broker/bridge/entry_choice.hh"
#include "dataplane/broker/bridge/latency.hh"
#include "dataplane/broker/bridge/pull_inboxes.hh"
#include "dataplane/broker/bridge/reply_mappings.hh"
#include "dataplane/broker/fanout/fanout.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/message/mapped_subject.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "dataplane/broker/types/summaries.hh"
#include "protocol/route/ack_reply.hh"
#include "protocol/route/gateway.hh"

#include <array>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// Whether a reply subject may begin with `$JS.ACK.`, `_GR_.` or `_R_.`.
[[nodiscard]] inline bool may_be_reply_of_server(std::string_view reply) noexcept {
  return reply.size() > 1 && reply[1] != 'I' && (reply[0] == '$' || reply[0] == '_');
}

/// How the service imports apply to a message of another server.
struct import_terms {
  /// The subject with the prefix `_GR_`, if the message answers another cluster.
  std::string_view routed_subject{};
  /// The peer has applied these itself (leaf/shared_imports.hh). They are sorted.
  std::span<const accounts::import_rule* const> applied{};
  entry_choice* entry = nullptr;  ///< null: the message serves all groups behind the imports
};

/// Carries requests through service imports, and responses back. It stands above the fan-out, which
/// knows one account at a time: for each account that a message reaches, this makes a copy with
/// that account's subject and reply, and publishes it. One worker.
///
/// Imports apply only on the worker of the publishing client, and all state of a request stays
/// there. Other workers and servers see ordinary messages in the exporter's account.
class account_bridge final : public no_responders_sink {
 public:
  struct collaborators {
    const options& rules;
    const message_taps& taps;
    counters& counts;
    local_accounts& tenants;
    const heap_rules& heap;
    timer_wheel& timers;
    stored_message_pool& messages;
    subscriptions& interest;
    const link_interest& linked;
    const batch_output& output;
    fanout& fanouts;
    subject_mapper& mapper;
    const server_names& names;
    latency_tracker& latency;
    reply_store& replies;
  };
  /// `worker_name`: eight characters that no other worker in the cluster has.
  account_bridge(const collaborators& with, const siphash_key& secret,
                 std::string_view worker_name);

  /// Publishes a client's message in its own account and in all that it crosses into. The client
  /// waits if fanout::holds() says so. requires: a single message.
  /// returns: whether a subscriber has taken it or still may.
  [[nodiscard]] bool publish(publication&, match_result& targets, const session_summary& client,
                             instant now);
  /// The same for a part of the subscribers in its own account.
  void publish_to(const audience&, publication&, match_result& targets,
                  const session_summary& client, instant now);
  /// Passes a single message through the service imports among its targets, and leaves its own
  /// account to the caller. The sender waits if fanout::holds() says so.
  void apply_imports(const publication&, const match_result& targets, const session_summary& sender,
                     instant now, const import_terms& = {});
  /// Publishes an item from another server in its account; see `audience`. The item is left with
  /// the number of messages that were published.
  void publish_from_link(publication& message, match_ref plan,
                         std::optional<std::string_view> queues, instant now) {
    on_remote_message(message, now);
    if (plan->has_responses()) [[unlikely]] {
      if (!queues || !queues->empty() || plan->fan_out() > 0) message.item.count = 1;
      if (!(queues && passes_in(*queues) > 0)) {
        static_cast<void>(take_responses(message, waiter::connection, now));
        plan = with_.interest.match(message.key());  // a response may have ended a member
      }
    }
    if (plan->has_entry_groups() && queues) [[unlikely]]
      queues = with_entry_groups(message, *plan, *queues, queues_);
    with_.fanouts.publish(message, *plan, {.queues = queues}, now);
  }
  /// Takes messages from another worker or server whose targets have has_responses().
  /// returns: whether one of them had a reply mapping.
  [[nodiscard]] bool take_responses(const publication&, waiter, instant now);
  /// Looks at the reply subject of an item that has come from another worker or server.
  void on_remote_message(publication& message, instant now) {
    if (may_be_reply_of_server(message.item.reply)) on_reply_of_server(message, now);
  }
  /// Sends the 503 for a request to its publisher. `subject` and `reply`: the request's own, or
  /// those that an import gave it.
  void send_no_responders(publisher& to, std::string_view subject, std::string_view reply,
                          instant now) override;
  /// A subscription of a client in this account has ended.
  void on_unsubscribed(const account_state& account) {
    if (account.open_responses > 0) replies_.on_unsubscribed(account);
  }
  void shutdown() { replies_.clear(); }

  [[nodiscard]] pull_inboxes& pulls() noexcept { return pulls_; }

 private:
  /// The way of one published message through the accounts.
  struct passage {
    account_state& origin;
    const session_summary* client;  ///< null: it came from another worker or server
    waiter waits;
    instant now;
    std::size_t depth = 0;              ///< imports between the origin and the present account
    std::size_t forwards = 0;           ///< in all branches
    bool is_response = false;           ///< no service import applies to it
    const link_source* link = nullptr;  ///< that a request came from
    std::string_view batch_reply{};     ///< the requester's reply subject, if that of a fast batch
    std::string_view routed_subject{};  ///< see import_terms, also for the next
    entry_choice* entry = nullptr;
  };
  /// What one step of a passage needs while the following steps run.
  struct level {
    explicit level(stored_message_pool& messages) noexcept : builder(messages) {}
    message_builder builder;
    const service_target* service = nullptr;  ///< null: a response took this step
  };

  /// Publishes in the message's account and beyond. returns: whether it was taken.
  bool spread(publication&, match_result& targets, passage&);
  /// Publishes for the groups that passage::entry selects. returns: whether it was taken.
  [[nodiscard]] bool publish_for_entry(publication&, const passage&);
  /// Publishes on passage::routed_subject. returns: false if an import has renamed the message, or
  /// if no link leads to the server that the prefix names.
  [[nodiscard]] bool publish_routed(const publication&, passage&);
  /// `reports`: the requester gets a 503 if the exporter has no responder. returns: as spread();
  /// nothing if the request was dropped before it reached the exporter.
  std::optional<bool> forward(const publication&, const service_target&, bool reports, passage&);
  /// returns: the subject after the import and the exporter's mappings; empty to drop the request.
  [[nodiscard]] std::string_view exported_subject(const publication&, const service_target&);
  /// returns: the link that a request counts as coming from in the exporter's account.
  [[nodiscard]] const link_source* source_in(account_id exporter, const passage&);
  /// Sets info_ to the value of `Nats-Request-Info`.
  void describe(const publication&, const service_target&, const passage&);
  /// returns: the request as the exporter gets it; nothing if it has to be dropped.
  [[nodiscard]] std::optional<publication> make_request(message_builder&, const publication&,
                                                        std::string_view subject,
                                                        const service_target&, const passage&);
  void on_reply_of_server(publication&, instant now);
  /// Opens a mapping from `responder` back to `reply`, without starting its threshold.
  [[nodiscard]] reply_mapping& open_mapping(const publication&, std::string_view reply,
                                            account_state& responder, const passage&,
                                            std::unique_ptr<latency_sample> = nullptr);
  /// Ends the mapping of a request that no responder took.
  void abandon(reply_mapping&, instant now);
  /// returns: null if the passage is too long; that is counted.
  [[nodiscard]] level* next_level(passage&, const service_target*);
  /// returns: the header block of a traced message in the next account.
  [[nodiscard]] std::string headers_for_exporter(const publication&, std::string_view block,
                                                 const service_target&, const passage&);

  // account_bridge_responses.cc
  bool take_responses(const publication&, passage&);
  [[nodiscard]] bool take_response(const publication&, passage&);
  /// Publishes a response to `reply` in the requester's account. returns: whether it was taken.
  [[nodiscard]] bool return_response(const publication&, account_state& requester,
                                     std::string_view reply, passage&);
  void take_latency_reports(const publication&, instant now);
  /// Ends a tracked mapping if both the response and the responder's measurement have come.
  void complete(reply_mapping&, instant now);

  collaborators with_;
  reply_mappings replies_;
  pull_inboxes pulls_{with_.heap, with_.interest, replies_};
  std::array<std::unique_ptr<level>, import_depth_max> levels_;
  /// The requests of one batch through one import share the description of their requester, and
  /// mostly their subject.
  struct last_request {
    std::uint64_t batch = 0;
    const service_target* service = nullptr;  ///< null: the next request shares nothing
    std::string subject;                      ///< that `subject_` was made from; empty: none
    std::string headers;  ///< of a request without headers of its own; empty: not made yet
  };
  last_request last_;
  link_source lone_source_;  ///< see source_in()
  // For reuse; each is valid only until the next copy is published.
  std::string subject_;
  std::string reply_;
  std::string info_;
  std::string queues_;
  std::string old_headers_;
  std::string new_headers_;
};

}  // namespace wirebird::broker
