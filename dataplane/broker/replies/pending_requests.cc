#include "dataplane/broker/replies/pending_requests.hh"

#include "dataplane/accounts/account_table.hh"
#include "dataplane/broker/counters.hh"

#include <array>
#include <chrono>

namespace wirebird::broker {

namespace {

/// The other reports follow within a few iterations, or never.
constexpr duration refusal_lifetime = std::chrono::seconds(10);

/// The reports about consecutive requests. A subscriber with a deny rule may refuse every request
/// that another one answers, so each has to take little memory.
struct refusal_counts final : reply_entry {
  static constexpr std::size_t requests = 32;

  void on_dropped(counters& counts) override {
    for (const std::uint32_t each : reports)
      if (each > 0) counts.no_responders_skipped.add();
  }

  std::array<std::uint32_t, requests> reports{};
};

}  // namespace

bool pending_requests::on_no_responders(std::uint64_t number, reply_store& store,
                                        accounts::account_record* requester, instant now) {
  if (number == to_one) return true;
  const std::uint64_t serial = number >> target_bits;
  const std::uint64_t key =
      store.key_of(serial / refusal_counts::requests,
                   requester == nullptr ? std::string_view() : requester->name);
  auto* known = static_cast<refusal_counts*>(store.find(reply_kind::refusals, key));
  if (known == nullptr) {
    auto added = std::make_unique<refusal_counts>();
    known = added.get();
    store.add({requester, reply_kind::refusals, 0}, key, std::move(added), sizeof *known);
  }
  store.renew(*known, refusal_lifetime, now);
  std::uint32_t& reports = known->reports[serial % refusal_counts::requests];
  if (++reports < (number & targets_max)) return false;
  reports = 0;
  return true;
}

}  // namespace wirebird::broker
