#pragma once

#include "dataplane/accounts/account.hh"
#include "dataplane/base/random.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/message/publication.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/tenants/local_accounts.hh"
#include "dataplane/broker/types/summaries.hh"

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace wirebird::broker {

class own_messages;
struct server_names;

enum class latency_status : std::uint16_t {
  ok = 200,
  bad_request = 400,          ///< the request had no reply subject
  request_timeout = 408,      ///< the requester had gone when the response came
  service_unavailable = 503,  ///< there was no responder
  service_timeout = 504,      ///< the response threshold has passed
};

/// The responder's half of a measurement.
struct responder_report {
  std::string client;  ///< JSON
  duration round_trip{};
  duration service{};
};

/// One tracked request, on the worker of its requester.
struct latency_sample {
  account_state* exporter = nullptr;
  std::string subject;    ///< of the result
  std::string requester;  ///< JSON
  std::string headers;    ///< JSON of the tracing headers that caused it; empty: none
  duration round_trip{};  ///< of the requester
  instant asked{};
  instant answered = never;
  std::optional<responder_report> responder;

  [[nodiscard]] bool is_answered() const noexcept { return answered != never; }
};

/// Measures the latency of service exports. The requester's worker publishes the result. If the
/// responder is on another worker or server, that one sends its half to `$SYS.LATENCY.M2.<name>` in
/// the system account, and takes the name from the reply subject, as nats-server does. One worker.
class latency_tracker {
 public:
  struct collaborators {
    const options& rules;
    local_accounts& tenants;
    subscriptions& interest;
    own_messages& own;
    const server_names& names;
    random& choices;
  };
  /// `worker_name`: eight characters that no other worker in the cluster has.
  latency_tracker(const collaborators& with, std::string_view worker_name);

  // The requester's side.
  /// Announces the interest in report_subject(), once. On a route it is early enough in front of
  /// the first request, but between clusters it takes another connection, so it must not wait for
  /// that.
  void subscribe_to_reports();
  /// returns: null if this request is not sampled. `headers`: its header block.
  [[nodiscard]] std::unique_ptr<latency_sample> begin(const service_target&,
                                                      const session_summary& requester,
                                                      std::string_view headers, instant now);
  /// What the reply subject of a tracked request ends with.
  [[nodiscard]] std::string_view reply_suffix() const noexcept { return reply_suffix_; }
  /// Where this worker gets the halves of responders.
  [[nodiscard]] std::string_view report_subject() const noexcept { return report_subject_; }
  /// Reads what a responder's worker sent, and sets `reply` to the request's reply subject.
  [[nodiscard]] static std::optional<responder_report> read_report(std::string_view json,
                                                                   std::string& reply);
  /// Publishes the result at the end of this iteration.
  void report(const latency_sample&, latency_status, instant now);

  // The responder's side.
  /// Remembers when the tracked ones among these requests arrived from another worker or server.
  void note_arrivals(const publication&, instant now);
  /// A client has published to `subject`, which may be the reply subject of such a request.
  void on_published(account_state&, std::string_view subject, const session_summary& client,
                    instant now);
  [[nodiscard]] responder_report measure(const session_summary& responder, instant asked,
                                         instant now) const;
  [[nodiscard]] static bool is_tracked_reply(std::string_view subject) noexcept;

 private:
  struct arrivals {
    std::unordered_map<std::uint64_t, instant> by_hash;  ///< of the reply subject
    std::deque<std::uint64_t> order;                     ///< oldest first, answered ones too
  };

  [[nodiscard]] std::string time_of(instant) const;

  collaborators with_;
  std::string reply_suffix_;
  std::string report_subject_;
  bool has_interest_ = false;  ///< in report_subject_
  std::unordered_map<account_id, arrivals> arrivals_;
};

}  // namespace wirebird::broker
