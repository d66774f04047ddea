#include "control/server/login/user_connections.hh"

#include "control/config/file/value.hh"
#include "dataplane/base/check.hh"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <utility>

namespace wirebird::auth {

/// Only `open` may be used without the lock of user_connections.
struct user_count {
  std::atomic<std::int64_t> open{0};
  std::map<std::string, std::weak_ptr<const connection_slot>> by_mqtt_id;
  std::size_t ids_after_sweep = 0;
  instant next_log_line = instant::min();
  std::uint64_t unlogged_refusals = 0;
};

class connection_slot {
 public:
  explicit connection_slot(std::shared_ptr<user_count> of) noexcept : count_(std::move(of)) {
    count_->open.fetch_add(1, std::memory_order_relaxed);
  }
  connection_slot(const connection_slot&) = delete;
  connection_slot& operator=(const connection_slot&) = delete;
  ~connection_slot() {
    [[maybe_unused]] const std::int64_t before =
        count_->open.fetch_sub(1, std::memory_order_relaxed);
    WIREBIRD_ASSERT(before > 0);
  }

  [[nodiscard]] bool belongs_to(const user_count& user) const noexcept {
    return count_.get() == &user;
  }

 private:
  std::shared_ptr<user_count> count_;
};

}  // namespace wirebird::auth

namespace wirebird::agent {

namespace {

/// A device on a bad line may dial again before its last attempt has ended. A program that loops
/// with one client ID must still reach the limit.
constexpr long connections_per_slot_max = 4;
constexpr std::chrono::seconds refusal_log_interval{10};

/// Erases the unused entries whenever the table has doubled, which takes constant time on average.
void sweep_if_grown(auto& table, std::size_t& size_after_sweep, const auto& is_unused) {
  constexpr std::size_t slack = 16;
  if (table.size() < 2 * size_after_sweep + slack) return;
  std::erase_if(table, [&](const auto& entry) { return is_unused(entry.second); });
  size_after_sweep = table.size();
}

/// returns: the slot that the connection has, or shares with its predecessor; null if there is
/// none.
auth::slot_pointer existing_slot(const auth::user_count& user, const auth::login_question& asked) {
  if (asked.slot != nullptr && asked.slot->belongs_to(user)) return asked.slot;
  const auto found = user.by_mqtt_id.find(asked.mqtt_id);
  if (found == user.by_mqtt_id.end() || found->second.use_count() >= connections_per_slot_max)
    return nullptr;
  return found->second.lock();
}

/// returns: the line for the log, or an empty text if the last one is recent.
std::string refusal_line(auth::user_count& count, const auth::user& user, instant now) {
  if (now < count.next_log_line) {
    ++count.unlogged_refusals;
    return {};
  }
  count.next_log_line = now + refusal_log_interval;
  std::string line = "maximum connections exceeded: ";
  line += user.name.empty() ? "the token" : "user " + config::quoted(user.name);
  line += " has max_connections: " + std::to_string(user.max_connections);
  if (const std::uint64_t more = std::exchange(count.unlogged_refusals, 0); more > 0)
    line += "; " + std::to_string(more) + " earlier refusals were not logged";
  return line;
}

}  // namespace

void user_connections::admit(const auth::rules& rules, const auth::login_question& asked,
                             auth::login_answer& answer, instant now) {
  if (answer.outcome != auth::verdict::accepted) return;
  const auth::user& user = *answer.user;
  // The own login of a listener has no limit, and may have the name of a user that has one.
  if (&user == &rules.over_websocket.holder || &user == &rules.over_mqtt.holder) return;
  const bool is_leaf_user = asked.listener == auth::listener_kind::leaf && rules.leaf != nullptr;
  const std::string identity =
      std::string{is_leaf_user ? 'L' : 'C', user.key ? 'K' : 'U'} + user.name;

  const std::lock_guard held(lock_);
  const std::shared_ptr<auth::user_count> count = count_of(identity);
  answer.slot = existing_slot(*count, asked);
  if (answer.slot != nullptr) return;
  if (user.max_connections > 0 && count->open >= user.max_connections && !asked.is_review) {
    answer.exceeds_limit = true;
    answer.reason = refusal_line(*count, user, now);
    return;
  }
  answer.slot = std::make_shared<const auth::connection_slot>(count);
  if (asked.mqtt_id.empty()) return;
  sweep_if_grown(count->by_mqtt_id, count->ids_after_sweep,
                 [](const auto& slot) { return slot.expired(); });
  count->by_mqtt_id.insert_or_assign(asked.mqtt_id, answer.slot);
}

std::shared_ptr<auth::user_count> user_connections::count_of(const std::string& identity) {
  sweep_if_grown(users_, users_after_sweep_, [](const auto& count) { return count->open == 0; });
  std::shared_ptr<auth::user_count>& count = users_[identity];
  if (count == nullptr) count = std::make_shared<auth::user_count>();
  return count;
}

}  // namespace wirebird::agent
