#pragma once

#include "dataplane/accounts/account.hh"
#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/siphash.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/api/reply_store.hh"
#include "dataplane/broker/bridge/latency.hh"
#include "dataplane/broker/tenants/account_state.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

namespace wirebird::broker {

class reply_mappings;
struct reply_mapping_tag;

/// Where the responses to one forwarded request go. It refers to no configuration, so it survives
/// a reload.
struct reply_mapping final : reply_entry, list_hook<reply_mapping_tag> {
  explicit reply_mapping(reply_mappings& all) noexcept : owner(all) {}
  ~reply_mapping() override { --payer->open_responses; }
  void on_dropped(counters&) override;
  void on_expired(instant now) override;

  reply_mappings& owner;
  std::uint64_t id = 0;
  std::uint64_t number = 0;            ///< counts the mappings of this worker
  account_state* responder = nullptr;  ///< the only account that may use it
  account_state* requester = nullptr;  ///< the account of `reply`
  account_state* payer = nullptr;      ///< where the first request began; it counts there
  std::string_view names;  ///< the reply of the request, then its subject, which a 503 names
  std::string_view reply;  ///< the front of `names`
  duration threshold = accounts::default_response_threshold;
  std::uint32_t inbox = 0;  ///< see pull_inboxes.hh; 0: it has the ordinary prefix
  bool is_streamed = false;
  std::unique_ptr<latency_sample> sample;  ///< null: the request is not tracked
  /// `names` lies in one of these, so that a usual mapping takes a single allocation.
  std::array<char, 64> short_names;
  std::unique_ptr<char[]> long_names;
};

/// The open reply mappings of one worker. The reply subject of a forwarded request is
/// `_R_.<worker>.<id>`, so that responses find this worker from anywhere in the cluster.
/// That of a pull is `_R_.<worker>-<inbox>.<id>`.
class reply_mappings {
 public:
  struct collaborators {
    counters& counts;
    reply_store& store;
    timer_wheel& timers;
    subscriptions& interest;
    latency_tracker& latency;
  };
  /// `worker_name`: a token that no other worker in the cluster has.
  reply_mappings(const collaborators& with, const siphash_key& secret,
                 std::string_view worker_name);
  ~reply_mappings();
  reply_mappings(const reply_mappings&) = delete;
  reply_mappings& operator=(const reply_mappings&) = delete;

  /// Appends what the reply subjects for this reply_mapping::inbox have in front of the id.
  void append_prefix(std::string& out, std::uint32_t inbox) const;
  /// Opens a mapping, whose other members the caller sets before renew(). `connection`: the id of
  /// the requester, or 0. `extra_bytes`: the memory that the caller will add.
  [[nodiscard]] reply_mapping& open(account_state& payer, std::uint64_t connection,
                                    std::string_view subject, std::string_view reply,
                                    std::size_t extra_bytes);
  /// Its threshold begins again.
  void renew(reply_mapping&, instant now);
  void append_subject(std::string& out, const reply_mapping&) const;
  /// returns: null unless the subject is that of an open mapping.
  [[nodiscard]] reply_mapping* find(std::string_view subject) const noexcept;
  void close(reply_mapping&);
  void report_expiry(const reply_mapping&, instant now);
  /// A subscription of the account has ended. Its mappings whose reply subject has no subscriber
  /// left end soon. requires: it has open mappings.
  void on_unsubscribed(const account_state&);
  /// Closes all, without a report.
  void clear();

  /// Of a reply subject, without the suffix of a tracked one.
  static constexpr std::size_t subject_bytes_max = 32;

 private:
  using mapping_list = intrusive_list<reply_mapping, reply_mapping_tag>;

  /// The mappings that count in one account. Its timer looks for those without a subscriber.
  struct debts final : timer {
    explicit debts(reply_mappings& all) noexcept : owner(all) {}
    void on_timer(instant now) override { owner.sweep(*this, now); }
    /// returns: null if there is none.
    [[nodiscard]] reply_mapping* oldest() noexcept;

    reply_mappings& owner;
    mapping_list swept;          ///< those that the present sweep has kept, oldest first
    mapping_list mappings;       ///< the newer ones, likewise
    std::uint64_t sweep_to = 0;  ///< the number of the last mapping to look at; 0: no sweep runs
    bool needs_sweep = false;    ///< a subscription has ended since the last one began
  };

  [[nodiscard]] debts& debts_of(const account_state& payer) {
    return by_payer_.try_emplace(payer.id, *this).first->second;
  }
  void sweep(debts&, instant now);
  [[nodiscard]] bool is_abandoned(const reply_mapping&);

  collaborators with_;
  siphash_key secret_;
  std::string prefix_;  ///< `_R_.<worker>`
  std::uint64_t opened_ = 0;
  std::unordered_map<account_id, debts> by_payer_;
};

/// returns: `size` letters and digits, 12 at most, made from the low bits.
[[nodiscard]] std::string token_of(std::uint64_t bits, std::size_t size);

}  // namespace wirebird::broker
