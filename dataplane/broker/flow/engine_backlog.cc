#include "dataplane/broker/flow/engine_backlog.hh"

#include <functional>
#include <utility>

namespace wirebird::broker {

namespace {

/// One subject may use this part of the reserve.
constexpr std::uint64_t subject_fraction_of_reserve = 16;
/// About what a line needs besides its subject and reply.
constexpr std::size_t engine_line_bytes = 16;

/// The API, replication, acknowledgements, and deliveries to mirrors and sources.
bool is_engine_traffic(const offered_publishes& next) noexcept {
  for (const std::string_view prefix : {"$JS.", "$JSC.", "$NRG.", "$SYS.", "$MQTT.JSA.", "_R_."})
    if (next.subject.starts_with(prefix)) return true;
  return next.reply.starts_with("$JS.");
}

}  // namespace

bool engine_backlog::drops(const offered_publishes& next, const link_state& link) noexcept {
  const bool is_at_risk = link.is_overrun || (link.is_stalled && next.reply.empty());
  if (!is_at_risk || is_engine_traffic(next)) return false;
  if (link.taken >= renewed_at_) {
    *this = {};
    renewed_at_ = link.sent;
  }
  const std::uint64_t bytes =
      next.bytes + next.count * (next.subject.size() + next.reply.size() + engine_line_bytes);
  std::uint64_t& own =
      used_by_subject_[std::hash<std::string_view>()(next.subject) % used_by_subject_.size()];
  if (own + bytes > link.reserve / subject_fraction_of_reserve || used_ + bytes > link.reserve)
    return true;
  own += bytes;
  used_ += bytes;
  return false;
}

bool engine_backlog::is_first_drop() noexcept {
  return !std::exchange(has_dropped_, true);
}

}  // namespace wirebird::broker
