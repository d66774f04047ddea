#include "dataplane/engine/provisional_interest.hh"

#include "dataplane/engine/engine_session.hh"
#include "protocol/subject.hh"

#include <iterator>

namespace wirebird::engine {

namespace {

/// For so long, the broker routes a response to its requester without interest.
constexpr duration provisional_lifetime = std::chrono::seconds(2);
/// This bounds the memory, and the engine's work for a flood of requests from a new inbox.
constexpr std::size_t provisional_subjects_max = 4096;

void append_provisional(std::string& lines, bool is_wanted, std::string_view account,
                        std::string_view reply) {
  lines.append(is_wanted ? "RS+ " : "RS- ").append(account).append(" ").append(reply).append(" ");
  lines.append(broker::system_editor::provisional_queue).append(is_wanted ? " 1\r\n" : "\r\n");
}

}  // namespace

void provisional_interest::add(std::string& lines, std::string_view account, std::string_view reply,
                               instant now) {
  // A reply subject with a wildcard must not become a subscription to other subjects.
  if (expiries_.size() == provisional_subjects_max || !protocol::is_valid_subscription(reply) ||
      reply.find_first_of("*>") != std::string_view::npos)
    return;
  const instant expiry = now + provisional_lifetime;
  if (expiries_.insert_or_assign({std::string(account), std::string(reply)}, expiry).second)
    append_provisional(lines, true, account, reply);
  if (!is_armed()) timers_.arm(*this, expiry);
}

void provisional_interest::withdraw_matching(std::string& lines, std::string_view account,
                                             std::string_view pattern) {
  if (expiries_.empty()) return;
  const std::string prefix(pattern.substr(0, pattern.find_first_of("*>")));
  auto at = expiries_.lower_bound({std::string(account), prefix});
  while (at != expiries_.end() && at->first.first == account &&
         at->first.second.starts_with(prefix))
    at = protocol::matches(pattern, at->first.second) ? withdraw(lines, at) : std::next(at);
}

void provisional_interest::on_timer(instant now) {
  std::string lines;
  for (auto at = expiries_.begin(); at != expiries_.end();)
    at = at->second <= now ? withdraw(lines, at) : std::next(at);
  session_.link().write(lines);
  if (!expiries_.empty()) timers_.arm(*this, now + provisional_lifetime / 8);
}

provisional_interest::expiry_map::iterator provisional_interest::withdraw(
    std::string& lines, expiry_map::iterator entry) {
  append_provisional(lines, false, entry->first.first, entry->first.second);
  return expiries_.erase(entry);
}

}  // namespace wirebird::engine
