// The text has one line for each kind of list. Sequences of ranges are differences.
//
//     last ID
//     released ID...
//     sent CONSUMER (ID QOS SEQUENCE)...
//     received CONSUMER TIME (FIRST LAST)...
#include "protocol/mqtt/ledger.hh"

#include <algorithm>
#include <iterator>

namespace wirebird::protocol::mqtt {

namespace {

constexpr std::size_t ranges_per_floor = 64;
/// These limits are reached only while an unacknowledged message holds the floor back.
constexpr std::size_t added_ranges_max = 2048;
constexpr std::size_t restored_ranges_max = 4096;

std::string_view take_until(std::string_view& rest, char separator) noexcept {
  const std::string_view part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  return part;
}

}  // namespace

void delivery_ledger::progress::add_range(std::uint64_t first, std::uint64_t last) {
  auto next = received.upper_bound(first);
  if (next != received.begin() && std::prev(next)->second + 1 >= first) first = (--next)->first;
  for (; next != received.end() && next->first <= last + 1; next = received.erase(next))
    last = std::max(last, next->second);
  received.emplace_hint(next, first, last);
}

bool delivery_ledger::progress::covers(std::uint64_t sequence) const {
  const auto behind = received.upper_bound(sequence);
  return behind != received.begin() && std::prev(behind)->second >= sequence;
}

std::uint16_t delivery_ledger::add(entry added) {
  if (entries_.size() >= UINT16_MAX) return 0;
  ++last_id_;
  while (last_id_ == 0 || entries_.contains(last_id_)) ++last_id_;
  if (!added.consumer.empty()) {
    progress& of = consumers_[added.consumer];
    of.ids[added.message.sequence] = last_id_;
    // A stream that was restored from a backup uses its sequences again.
    if (added.message.time > of.newest_time && of.covers(added.message.sequence))
      of.received.clear();
    of.newest_time = std::max(of.newest_time, added.message.time);
  }
  entries_.emplace(last_id_, std::move(added));
  return last_id_;
}

std::uint16_t delivery_ledger::id_of(const std::string& consumer, std::uint64_t sequence) const {
  const auto of = consumers_.find(consumer);
  if (of == consumers_.end()) return 0;
  const auto found = of->second.ids.find(sequence);
  return found == of->second.ids.end() ? std::uint16_t{0} : found->second;
}

std::size_t delivery_ledger::count_of(const std::string& consumer) const {
  const auto of = consumers_.find(consumer);
  return of == consumers_.end() ? 0 : of->second.ids.size();
}

delivery_ledger::entry* delivery_ledger::find(std::uint16_t id) noexcept {
  const auto found = entries_.find(id);
  return found == entries_.end() ? nullptr : &found->second;
}

void delivery_ledger::erase(std::uint16_t id) {
  const auto gone = entries_.extract(id);
  if (gone && !gone.mapped().consumer.empty())
    consumers_[gone.mapped().consumer].ids.erase(gone.mapped().message.sequence);
}

delivery_ledger::entry& delivery_ledger::release(std::uint16_t id) {
  entry& known = entries_[id];
  if (!known.consumer.empty()) {
    progress& of = consumers_[known.consumer];
    const std::size_t before = of.received.size();
    of.ids.erase(known.message.sequence);
    of.add_range(known.message.sequence, known.message.sequence);
    if (of.received.size() > before) ++of.new_ranges;
    if (of.received.size() > of.restored_ranges + added_ranges_max) {
      const auto oldest = of.received.upper_bound(of.restored_to);
      of.received.erase(oldest == of.received.end() ? of.received.begin() : oldest);
    }
  }
  return known = {.qos = 2, .at = stage::released};
}

bool delivery_ledger::was_received(const std::string& consumer,
                                   const delivery_info& message) const {
  const auto of = consumers_.find(consumer);
  return of != consumers_.end() && message.time <= of->second.newest_time &&
         of->second.covers(message.sequence);
}

bool delivery_ledger::take_wants_floor(const std::string& consumer) {
  const auto of = consumers_.find(consumer);
  if (of == consumers_.end() || of->second.new_ranges < ranges_per_floor) return false;
  of->second.new_ranges = 0;
  return true;
}

void delivery_ledger::set_floor(const std::string& consumer, std::uint64_t sequence) {
  if (const auto of = consumers_.find(consumer); of != consumers_.end())
    of->second.add_range(0, sequence);
}

void delivery_ledger::forget(const std::string& consumer) {
  const auto gone = consumers_.extract(consumer);
  if (!gone) return;
  for (const auto& [sequence, id] : gone.mapped().ids) {
    entries_[id].consumer.clear();
    entries_[id].ack_subject.clear();
  }
}

std::string delivery_ledger::text(bool with_qos1) const {
  if (last_id_ == 0 && entries_.empty()) return {};
  std::string out = "last";
  const auto put = [&out](std::uint64_t number) { out.append(" ").append(std::to_string(number)); };
  put(last_id_);
  // A message without a consumer cannot be sent again, so only its identifier has to be freed.
  out.append("\nreleased");
  for (const auto& [id, each] : entries_)
    if (each.qos == 2 && each.consumer.empty()) put(id);
  for (const auto& [name, of] : consumers_) {
    if (name.starts_with(shared_consumer_prefix)) continue;
    out.append("\nsent ").append(name);
    for (const auto& [sequence, id] : of.ids) {
      const std::uint8_t qos = entries_.at(id).qos;
      if (qos == 1 && !with_qos1) continue;
      put(id);
      put(qos);
      put(sequence);
    }
    out.append("\nreceived ").append(name);
    put(of.newest_time);
    std::uint64_t previous = 0;
    for (const auto& [first, last] : of.received) {
      put(first - previous);
      put(last - first);
      previous = last;
    }
  }
  return out;
}

delivery_ledger delivery_ledger::read(std::string_view text) {
  delivery_ledger ledger;
  while (!text.empty()) ledger.read_line(take_until(text, '\n'));
  return ledger;
}

void delivery_ledger::read_line(std::string_view line) {
  const auto number = [&line] { return number_in(take_until(line, ' ')); };
  const std::string_view kind = take_until(line, ' ');
  if (kind == "last") last_id_ = static_cast<std::uint16_t>(number());
  while (kind == "released" && !line.empty())
    if (const auto id = static_cast<std::uint16_t>(number()); id != 0) release(id);
  const std::string consumer(take_until(line, ' '));
  if (consumer.empty()) return;
  while (kind == "sent" && !line.empty()) {
    const auto id = static_cast<std::uint16_t>(number());
    const std::uint8_t qos = number() == 2 ? 2 : 1;
    const std::uint64_t sequence = number();
    if (id != 0 && !entries_.contains(id) && consumers_[consumer].ids.emplace(sequence, id).second)
      entries_[id] = {consumer, {.sequence = sequence}, qos, stage::restored};
  }
  if (kind != "received") return;
  progress& of = consumers_[consumer];
  of.newest_time = number();
  while (!line.empty()) {
    const std::uint64_t first = of.restored_to + number();
    of.restored_to = first + number();
    of.add_range(first, of.restored_to);
    if (of.received.size() > restored_ranges_max) of.received.erase(of.received.begin());
  }
  of.new_ranges = of.restored_ranges = of.received.size();
}

}  // namespace wirebird::protocol::mqtt
