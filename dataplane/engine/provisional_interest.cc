#include "dataplane/engine/provisional_interest.hh"

#include "dataplane/broker/api/engine_port.hh"
#include "dataplane/broker/counters.hh"
#include "protocol/subject.hh"

namespace wirebird::engine {

namespace {

/// For so long, the broker routes a response to its requester without interest.
constexpr duration provisional_lifetime = std::chrono::seconds(2);
/// A node of the map, and what the allocator adds to it and to its text.
constexpr std::size_t provisional_node_bytes = 112;

void append_provisional(std::string& lines, bool is_wanted, std::string_view account,
                        std::string_view reply) {
  lines.append(is_wanted ? "RS+ " : "RS- ").append(account).append(" ").append(reply).append(" ");
  lines.append(broker::system_editor::provisional_queue).append(is_wanted ? " 1\r\n" : "\r\n");
}

}  // namespace

struct provisional_interest::entry final : broker::reply_entry {
  entry(provisional_interest& of, entry_map::iterator at) noexcept : owner(of), position(at) {}
  ~entry() override { owner.entries_.erase(position); }

  void on_dropped(broker::counters& counts) override {
    counts.engine_reply_interest_dropped.add();
    on_expired({});
  }
  void on_expired(instant) override {
    append_provisional(owner.withdrawals_, false, position->first.first, position->first.second);
    if (!owner.is_armed()) owner.timers_.arm(owner, instant{});
  }

  provisional_interest& owner;
  entry_map::iterator position;
};

provisional_interest::~provisional_interest() {
  while (!entries_.empty()) store_.erase(*entries_.begin()->second);
}

void provisional_interest::add(std::string& lines, accounts::account_record& account,
                               std::string_view reply, instant now) {
  // A reply subject with a wildcard must not become a subscription to other subjects.
  if (!protocol::is_valid_subscription(reply) ||
      reply.find_first_of("*>") != std::string_view::npos)
    return;
  const auto [at, is_new] = entries_.try_emplace({account.name, std::string(reply)});
  if (is_new) {
    auto added = std::make_unique<entry>(*this, at);
    at->second = added.get();
    store_.add({&account, broker::reply_kind::engine_interest, 0},
               store_.key_of(store_.new_holder_number(), {}), std::move(added),
               sizeof(entry) + provisional_node_bytes + reply.size());
    lines.append(std::exchange(withdrawals_, {}));  // one of them may be for this subject
    append_provisional(lines, true, account.name, reply);
  }
  store_.renew(*at->second, provisional_lifetime, now);
}

void provisional_interest::withdraw_matching(std::string& lines, std::string_view account,
                                             std::string_view pattern) {
  if (entries_.empty()) return;
  const std::string prefix(pattern.substr(0, pattern.find_first_of("*>")));
  auto at = entries_.lower_bound({account, prefix});
  while (at != entries_.end() && at->first.first == account &&
         at->first.second.starts_with(prefix)) {
    const auto& [key, found] = *at++;
    if (!protocol::matches(pattern, key.second)) continue;
    append_provisional(lines, false, account, key.second);
    store_.erase(*found);
  }
}

void provisional_interest::on_timer(instant) {
  write_(std::exchange(withdrawals_, {}));
}

}  // namespace wirebird::engine
