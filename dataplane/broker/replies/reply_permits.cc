#include "dataplane/broker/replies/reply_permits.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/broker/counters.hh"
#include "protocol/request_info.hh"

#include <algorithm>

namespace wirebird::broker {

namespace {

constexpr std::size_t spare_permit_bytes_max = 384 * 1024;
/// A link may name any account, so the list of importers needs a bound.
constexpr std::uint64_t importer_hashes = 16'384;

reply_holder holder_of_importer(reply_holder of_connection, std::uint64_t hash) noexcept {
  constexpr unsigned connection_bits = 40;
  of_connection.number |= (hash + 1) << connection_bits;
  return of_connection;
}

struct reply_permit final : reply_entry {
  reply_permit(bool spare, std::int64_t count) noexcept : is_spare(spare), uses_left(count) {}
  void on_dropped(counters& counts) override {
    if (!is_spare) counts.reply_permissions_dropped.add();
  }

  bool is_spare;
  std::int64_t uses_left;  ///< negative: no limit
};

}  // namespace

reply_permits::reply_permits(reply_store& store, accounts::account_record* account,
                             const auth::permissions& may) noexcept
    : store_(store),
      may_(&may),
      needed_{account, reply_kind::permit, store.new_holder_number()},
      spare_{account, reply_kind::permit, store.new_holder_number()} {}

reply_permits::~reply_permits() {
  store_.release(needed_);
  store_.release(spare_);
  for (const std::uint16_t each : importers_) store_.release(holder_of_importer(needed_, each));
}

reply_holder reply_permits::holder_for(std::string_view headers) {
  const std::string_view importer = headers.empty() ? "" : protocol::requester_account(headers);
  if (importer.empty()) return needed_;
  const auto hash = static_cast<std::uint16_t>(store_.key_of(0, importer) % importer_hashes);
  const auto at = std::ranges::lower_bound(importers_, hash);
  if (at == importers_.end() || *at != hash) importers_.insert(at, hash);
  return holder_of_importer(needed_, hash);
}

void reply_permits::grant(std::string_view reply, instant now, std::string_view headers) {
  const auth::response_permission& rules = *may_->responses;
  const std::uint64_t key = store_.key_of(needed_.number, reply);
  if (reply_entry* const earlier = store_.find(reply_kind::permit, key)) store_.erase(*earlier);
  if (rules.max == 0 || auth::bypasses_denied_topics(*may_, reply)) return;
  auto added = std::make_unique<reply_permit>(auth::may_publish(*may_, reply), rules.max);
  reply_permit& permit = *added;
  store_.add(permit.is_spare ? spare_ : holder_for(headers), key, std::move(added), sizeof permit);
  store_.renew(permit, rules.expires, now);
  if (permit.is_spare) store_.shrink(spare_, spare_permit_bytes_max);
}

bool reply_permits::use(std::string_view reply, instant now) {
  auto* const permit = static_cast<reply_permit*>(
      store_.find(reply_kind::permit, store_.key_of(needed_.number, reply)));
  if (permit == nullptr || permit->expiry <= now) return false;
  if (permit->uses_left > 0 && --permit->uses_left == 0)
    store_.erase(*permit);
  else
    store_.touch(*permit);
  return true;
}

}  // namespace wirebird::broker
