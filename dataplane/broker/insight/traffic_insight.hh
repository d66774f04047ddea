#pragma once

#include "dataplane/base/siphash.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/counters.hh"
#include "dataplane/broker/insight/client_ranking.hh"
#include "dataplane/broker/insight/item_sampler.hh"
#include "dataplane/broker/insight/loss_watch.hh"
#include "dataplane/broker/insight/subject_sketch.hh"
#include "dataplane/broker/subjects/subject_hash.hh"
#include "dataplane/broker/tenants/local_accounts.hh"
#include "protocol/batch_item.hh"

#include <cstdint>
#include <memory>

namespace wirebird::broker {

class client_meter;

/// The publisher of a message.
struct sampled_client {
  std::uint64_t id = 0;  ///< 0: another server
  account_id account = 0;
  std::string_view name{};
};

/// The busiest subjects and clients of one worker, and the subjects that had no subscriber or were
/// refused. The subjects of published messages are sampled; the other two kinds are all counted, so
/// a rare mistake shows beside a flood. worker::traffic_writer ends a window each second and
/// publishes the results. Takes about 370 KiB at the start and nothing later.
class traffic_insight {
 public:
  /// In windows. An operator looks for a mistake minutes after its last message.
  static constexpr std::uint32_t mistake_half_life = 60;

  struct tables {
    subject_sketch busiest;
    subject_sketch unmatched{mistake_half_life};
    subject_sketch refused{mistake_half_life};
    client_ranking clients;
    loss_watch losses;
  };

  traffic_insight(const siphash_key& secret, local_accounts&, counters&);

  /// Counts an item of a client. returns: whether sample() must follow.
  [[nodiscard]] bool is_sample_due() noexcept { return sampler_.is_due(); }
  /// `meter`: of the client; null leaves the sample out.
  void sample(const protocol::batch_item&, const sampled_client&, client_meter* meter,
              instant now) noexcept;
  /// These messages have arrived from another server.
  void on_link_message(const protocol::batch_item& item, account_id account, instant now) noexcept {
    if (sampler_.is_due()) [[unlikely]]
      sample_link(item, account, now);
  }
  /// No subscription of the cluster matches these messages of a client.
  void on_unmatched(const protocol::batch_item&, const sampled_client&, instant now) noexcept;
  /// The client may not publish a message with this subject or reply subject.
  void on_refused(std::string_view subject, const sampled_client&, instant now) noexcept;

  [[nodiscard]] tables& counted() noexcept { return *tables_; }
  [[nodiscard]] item_sampler& sampler() noexcept { return sampler_; }

 private:
  void sample_link(const protocol::batch_item&, account_id, instant now) noexcept;
  [[nodiscard]] subject_sample sample_of(const protocol::batch_item&,
                                         protocol::plane::subject_source, const sampled_client&,
                                         std::uint64_t weight) const noexcept;

  subject_hash hash_;
  item_sampler sampler_;
  local_accounts& tenants_;
  counters& counts_;
  std::unique_ptr<tables> tables_ = std::make_unique<tables>();
};

}  // namespace wirebird::broker
