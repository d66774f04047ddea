#include "dataplane/broker/connection/output/deferred_withdrawals.hh"

#include "dataplane/base/check.hh"

namespace wirebird::broker {

namespace {

std::string withdrawal_line(std::string_view subject, std::string_view queue) {
  std::string line = "LS- ";
  line.append(subject).append(queue.empty() ? "" : " ").append(queue).append("\r\n");
  return line;
}

}  // namespace

bool deferred_withdrawals::add(std::string_view subject, std::string_view queue,
                               std::string_view consumer, std::uint64_t mark) {
  WIREBIRD_ASSERT(mark > 0 && order_.size() == lines_.size());
  cancel(subject, queue);
  if (lines_.size() >= lines_max) return false;
  const auto added = lines_.try_emplace(withdrawal_line(subject, queue)).first;
  added->second = order_.emplace(mark, withdrawal{added->first, std::string(consumer)});
  return true;
}

void deferred_withdrawals::cancel(std::string_view subject, std::string_view queue) {
  if (lines_.empty()) return;
  const auto found = lines_.find(withdrawal_line(subject, queue));
  if (found != lines_.end()) erase(found->second);
}

std::uint64_t deferred_withdrawals::mark_of(std::string_view consumer) const noexcept {
  std::uint64_t highest = 0;
  for (const auto& [mark, each] : order_)
    if (each.consumer == consumer) highest = mark;
  return highest;
}

std::string_view deferred_withdrawals::first_due(std::uint64_t position) const noexcept {
  if (order_.empty() || order_.begin()->first > position) return {};
  return order_.begin()->second.line;
}

void deferred_withdrawals::pop_first() {
  WIREBIRD_ASSERT(!order_.empty());
  erase(order_.begin());
}

void deferred_withdrawals::erase(by_mark::iterator at) {
  lines_.erase(lines_.find(at->second.line));
  order_.erase(at);
}

}  // namespace wirebird::broker
