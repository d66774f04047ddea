// The text has one line for each kind of list. Sequences of ranges and of waiting messages are
// differences.
//
//     last ID
//     released ID...
//     sent CONSUMER (ID QOS SEQUENCE)...
//     received CONSUMER TIME (FIRST LAST)...
//     waiting CONSUMER SEQUENCE...
#include "protocol/mqtt/ledger.hh"

#include <algorithm>
#include <iterator>
#include <utility>

namespace wirebird::protocol::mqtt {

namespace {

constexpr std::size_t ranges_per_floor = 64;
/// These limits are reached only while an unacknowledged message holds the floor back.
constexpr std::size_t added_ranges_max = 2048;
constexpr std::size_t restored_ranges_max = 4096;
/// The list only saves a search, so it must not make the record too large.
constexpr std::size_t listed_waiting_max = 4096;

}  // namespace

std::uint16_t delivery_ledger::add(entry added) {
  if (entries_.size() >= UINT16_MAX) return 0;
  ++last_id_;
  while (last_id_ == 0 || entries_.contains(last_id_)) ++last_id_;
  if (!added.consumer.empty()) {
    progress& of = consumers_[added.consumer];
    of.ids[added.message.sequence] = last_id_;
    // A stream that was restored from a backup uses its sequences again.
    if (added.message.time > of.newest_time && covers(of.received, added.message.sequence))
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

bool delivery_ledger::is_offered(const std::string& consumer, std::uint64_t sequence) const {
  const std::uint16_t id = id_of(consumer, sequence);
  return id != 0 && !entries_.at(id).ack_subject.empty();
}

std::size_t delivery_ledger::count_offered(const std::string& consumer, std::uint64_t last) const {
  const auto of = consumers_.find(consumer);
  if (of == consumers_.end()) return 0;
  return static_cast<std::size_t>(std::ranges::count_if(of->second.ids, [&](const auto& each) {
    return each.first <= last && !entries_.at(each.second).ack_subject.empty();
  }));
}

void delivery_ledger::set_waiting(const std::string& consumer,
                                  std::vector<std::uint64_t> sequences) {
  consumers_[consumer].waiting = std::move(sequences);
}

std::vector<std::uint64_t> delivery_ledger::take_unoffered(const std::string& consumer) {
  const auto of = consumers_.find(consumer);
  if (of == consumers_.end()) return {};
  std::vector<std::uint64_t> sequences = std::exchange(of->second.waiting, {});
  std::erase_if(sequences, [&of](std::uint64_t each) { return of->second.ids.contains(each); });
  for (const auto& [sequence, id] : of->second.ids)
    if (entries_.at(id).ack_subject.empty()) sequences.push_back(sequence);
  std::ranges::sort(sequences);
  return sequences;
}

bool delivery_ledger::has_open_messages() const {
  return !entries_.empty() || std::ranges::any_of(consumers_, [](const auto& each) {
    return !each.second.waiting.empty();
  });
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
    add_range(of.received, known.message.sequence, known.message.sequence);
    if (of.received.size() > before) ++of.new_ranges;
    if (of.received.size() > of.restored_ranges + added_ranges_max) {
      const auto oldest = of.received.upper_bound(of.restored_to);
      of.received.erase(oldest == of.received.end() ? of.received.begin() : oldest);
    }
  }
  return known = {.qos = 2, .at = stage::released};
}

bool delivery_ledger::restore_retained(std::uint16_t id, std::uint8_t qos) {
  const auto [known, is_new] = entries_.try_emplace(id);
  if (!is_new && (qos != 2 || known->second.at != stage::released)) return false;
  known->second = {.qos = qos, .at = stage::restored};
  return true;
}

bool delivery_ledger::was_received(const std::string& consumer,
                                   const delivery_info& message) const {
  const auto of = consumers_.find(consumer);
  return of != consumers_.end() && message.time <= of->second.newest_time &&
         covers(of->second.received, message.sequence);
}

bool delivery_ledger::take_wants_floor(const std::string& consumer) {
  const auto of = consumers_.find(consumer);
  if (of == consumers_.end() || of->second.new_ranges < ranges_per_floor) return false;
  of->second.new_ranges = 0;
  return true;
}

void delivery_ledger::set_floor(const std::string& consumer, std::uint64_t sequence) {
  if (const auto of = consumers_.find(consumer); of != consumers_.end())
    add_range(of->second.received, 0, sequence);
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
  const auto put = [&out](std::uint64_t number) { append_word(out, number); };
  put(last_id_);
  // Unless a retained_ledger knows a message without a consumer, its identifier has to be freed.
  out.append("\nreleased");
  for (const auto& [id, each] : entries_)
    if (each.qos == 2 && each.consumer.empty()) put(id);
  std::size_t listed = 0;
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
    append_ranges(out, of.received);
    listed += of.waiting.size();
    if (!with_qos1 || of.waiting.empty() || listed > listed_waiting_max) continue;
    out.append("\nwaiting ").append(name);
    std::uint64_t previous = 0;
    for (const std::uint64_t sequence : of.waiting)
      put(sequence - std::exchange(previous, sequence));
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
  for (std::uint64_t sequence = 0; kind == "waiting" && !line.empty();)
    consumers_[consumer].waiting.push_back(sequence += number());
  if (kind != "received") return;
  progress& of = consumers_[consumer];
  of.newest_time = number();
  while (!line.empty()) {
    const std::uint64_t first = of.restored_to + number();
    of.restored_to = first + number();
    add_range(of.received, first, of.restored_to);
    if (of.received.size() > restored_ranges_max) of.received.erase(of.received.begin());
  }
  of.new_ranges = of.restored_ranges = of.received.size();
}

}  // namespace wirebird::protocol::mqtt
