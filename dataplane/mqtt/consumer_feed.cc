#include "dataplane/mqtt/consumer_feed.hh"

#include "dataplane/base/check.hh"

#include <algorithm>
#include <ranges>
#include <utility>

namespace wirebird::mqtt {

void consumer_feed::suspect_loss(std::uint64_t after) noexcept {
  lost_after = has_loss() ? std::min(lost_after, after) : after;
  may_have_lost = true;
}

void consumer_feed::on_delivery(const delivery_info& info) noexcept {
  // The consumer numbers all its deliveries, so a gap shows that a link or the engine has failed.
  if (info.delivery > deliveries + 1) suspect_loss(offered_to);
  deliveries = info.delivery;
  offered_to = std::max(offered_to, info.sequence);
  complete_to = std::max(complete_to, info.sequence);
  is_behind = info.undelivered > 0;
  has_delivered = true;
}

consumer_feed::place* consumer_feed::find(std::uint64_t sequence) noexcept {
  if (!places || sequence > places->back().sequence) return nullptr;
  place& found = *std::ranges::lower_bound(*places, sequence, {}, &place::sequence);
  return found.sequence == sequence ? &found : nullptr;
}

void consumer_feed::insert(place added) {
  WIREBIRD_ASSERT(find(added.sequence) == nullptr && added.sequence <= complete_to);
  if (!places) places.emplace();
  const auto behind = std::ranges::upper_bound(*places, added.sequence, {}, &place::sequence);
  places->insert(behind, std::move(added));
}

std::size_t consumer_feed::count_up_to(std::uint64_t sequence) const noexcept {
  if (!places) return 0;
  return static_cast<std::size_t>(
      std::ranges::upper_bound(*places, sequence, {}, &place::sequence) - places->begin());
}

bool consumer_feed::pair(std::uint32_t fingerprint, std::uint64_t after) noexcept {
  // A stored copy precedes its live copy only by the messages that publishers have in flight.
  constexpr std::size_t searched_max = 1024;
  if (!places) return false;
  const std::size_t recent = places->size() - std::min(places->size(), searched_max);
  for (place& each : *places | std::views::drop(std::max(count_up_to(after), recent))) {
    if (each.fingerprint != fingerprint) continue;
    each.fingerprint = 0;
    return true;
  }
  return false;
}

void consumer_feed::note_ack_subject(std::string_view subject) {
  if (!ack_prefix.empty()) return;
  if (const std::size_t name = subject.find("." + consumer + "."); name != std::string_view::npos)
    ack_prefix = subject.substr(0, name);
}

/// JetStream accepts any delivery number that is not older than the message's own.
std::string consumer_feed::ack_subject(std::uint64_t sequence) const {
  std::string subject = ack_prefix;
  if (subject.empty()) subject.append("$JS.ACK.").append(message_stream.name);
  subject.append(".").append(consumer).append(".1.").append(std::to_string(sequence));
  return subject.append(".").append(std::to_string(deliveries)).append(".0.0");
}

}  // namespace wirebird::mqtt
