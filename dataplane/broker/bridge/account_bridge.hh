#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/bridge/latency.hh"
#include "dataplane/broker/bridge/pull_inboxes.hh"
#include "dataplane/broker/bridge/reply_mappings.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/publish/fanout.hh"
#include "dataplane/broker/publish/run_builder.hh"
#include "dataplane/broker/summaries.hh"
#include "protocol/route/ack_reply.hh"
#include "protocol/route/gateway.hh"

#include <array>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// Carries requests through service imports, and responses back. It stands above the fan-out, which
/// knows one account at a time: for each account that a message reaches, this makes a copy with
/// that account's subject and reply, and publishes it. One worker.
///
/// Imports apply only on the worker of the publishing client, and all state of a request stays
/// there. Other workers and servers see ordinary messages in the exporter's account.
class account_bridge {
 public:
  /// `worker_name`: eight characters that no other worker in the cluster has.
  account_bridge(broker_state&, std::string_view worker_name);

  /// As fanout::count_together(). requires: targets.crosses_accounts().
  [[nodiscard]] std::size_t count_together(const match_result& targets, const publication&,
                                           const session_summary& client);
  /// Publishes a client's messages in its own account and in all that they cross into. The client
  /// waits if fanout::holds() says so. requires: no more messages than go together.
  /// returns: whether a subscriber has taken one of them or still may.
  [[nodiscard]] bool publish(publication&, match_result& targets, const session_summary& client,
                             instant now);
  /// Passes a single message of a leaf node through the service imports among its targets. The
  /// link waits if fanout::holds() says so.
  void import_from_link(const publication&, const match_result& targets,
                        const session_summary& link, instant now);
  /// Takes messages from another worker or server whose targets have has_responses().
  /// returns: whether one of them had a reply mapping.
  [[nodiscard]] bool take_responses(const publication&, waiter, instant now);
  /// Messages with reply subjects have come from another worker or server.
  void on_remote_requests(publication& requests, instant now) {
    const std::string_view reply = requests.run.reply(0);
    requests.from.names_subject = protocol::names_subject(protocol::bare_reply(reply));
    if (requests.from.names_subject || protocol::is_routed_reply(reply))
      requests.from.needs_checks = true;
    if (requests.from.account->tracks_latency) latency_.note_arrivals(requests, now);
  }
  /// Sends the 503 for a request to its publisher. `subject` and `reply`: the request's own, or
  /// those that an import gave it.
  void send_no_responders(publisher& to, std::string_view subject, std::string_view reply,
                          instant now);
  /// A subscription of a client in this account has ended.
  void on_unsubscribed(const account_state& account) {
    if (account.open_responses > 0) replies_.on_unsubscribed(account);
  }
  void shutdown() { replies_.clear(); }

  [[nodiscard]] latency_tracker& latency() noexcept { return latency_; }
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
  };
  /// What one step of a passage needs while the following steps run.
  struct level {
    explicit level(flow_state& shared) noexcept : builder(shared) {}
    run_builder builder;
    const service_target* service = nullptr;  ///< null: a response took this step
  };

  /// Publishes in the message's account and beyond. returns: the messages that were taken.
  message_set spread(publication&, match_result& targets, passage&);
  /// `reports`: the requester gets a 503 if the exporter has no responder. returns: as spread();
  /// nothing if the requests were dropped before they reached the exporter.
  std::optional<message_set> forward(const publication&, const service_target&, bool reports,
                                     passage&);
  /// returns: the subject after the import and the exporter's mappings; empty to drop the request.
  [[nodiscard]] std::string_view exported_subject(const publication&, const service_target&,
                                                  bool maps);
  /// returns: the link that a request counts as coming from in the exporter's account.
  [[nodiscard]] const link_source* source_in(account_id exporter, const passage&);
  /// Sets info_ to the value of `Nats-Request-Info`.
  void describe(const publication&, const service_target&, const passage&);
  /// Adds one request to the builder. returns: false if it has to be dropped.
  [[nodiscard]] bool add_request(run_builder&, const publication&, std::size_t index,
                                 const service_target&, bool is_pull, const passage&);
  /// Opens a mapping from `responder` back to `reply`, without starting its threshold.
  [[nodiscard]] reply_mapping* open_mapping(const publication&, std::string_view reply,
                                            account_state& responder, const passage&);
  /// Ends the mapping of a request that no responder took.
  void abandon(reply_mapping&, instant now);
  /// returns: null if the passage is too long; that is counted.
  [[nodiscard]] level* next_level(passage&, const service_target*);

  // account_bridge_tracing.cc: the header block of a traced message in the next account.
  [[nodiscard]] static std::string headers_without_trace(std::string_view block);
  [[nodiscard]] std::string headers_for_exporter(const publication&, std::string_view block,
                                                 const service_target&, const passage&);

  // account_bridge_responses.cc
  message_set take_responses(const publication&, passage&);
  [[nodiscard]] bool take_response(const publication&, std::size_t index, passage&);
  /// Publishes a response to `reply` in the requester's account. returns: whether it was taken.
  [[nodiscard]] bool return_response(const publication&, std::size_t index,
                                     account_state& requester, std::string_view reply, passage&);
  void take_latency_reports(const publication&, instant now);
  /// Ends a tracked mapping if both the response and the responder's measurement have come.
  void complete(reply_mapping&, instant now);

  broker_state& state_;
  latency_tracker latency_;
  reply_mappings replies_;
  pull_inboxes pulls_{state_, replies_};
  std::array<std::unique_ptr<level>, import_depth_max> levels_;
  link_source lone_source_;  ///< see source_in()
  // For reuse; each is valid only until the next copy is published.
  std::string subject_;
  std::string reply_;
  std::string info_;
  std::string old_headers_;
  std::string new_headers_;
};

}  // namespace wirebird::broker
