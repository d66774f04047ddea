#include "dataplane/broker/replies/routed_replies.hh"

#include "dataplane/broker/counters.hh"
#include "dataplane/broker/tenants/account_state.hh"
#include "protocol/route/gateway.hh"

#include <string>

namespace wirebird::broker {

namespace {

struct prefixed_reply final : reply_entry {
  prefixed_reply(std::string_view text, std::size_t& all) : subject(text), count(++all) {}
  ~prefixed_reply() override { --count; }
  void on_dropped(counters& counts) override { counts.gateway_reply_prefixes_dropped.add(); }

  std::string subject;
  std::size_t& count;
};

}  // namespace

[[gnu::noinline]] void routed_replies::remember(const account_state& account,
                                                std::uint64_t connection, std::string_view reply,
                                                instant now) {
  constexpr reply_kind kind = reply_kind::gateway_prefix;
  const std::uint64_t key = store_.key_of(connection, protocol::bare_reply(reply));
  auto added = std::make_unique<prefixed_reply>(reply, count_);
  prefixed_reply& entry = *added;
  if (reply_entry* const earlier = store_.find(kind, key)) store_.erase(*earlier);
  store_.add({account.record.get(), kind, connection}, key, std::move(added),
             sizeof entry + reply.size());
  store_.renew(entry, recent_interest::lifetime, now);
}

std::string_view routed_replies::find(std::uint64_t connection, std::string_view subject,
                                      instant now) {
  if (empty()) return {};
  reply_entry* const found =
      store_.find(reply_kind::gateway_prefix, store_.key_of(connection, subject));
  if (found == nullptr || found->expiry <= now) return {};
  store_.touch(*found);
  return static_cast<prefixed_reply*>(found)->subject;
}

}  // namespace wirebird::broker
