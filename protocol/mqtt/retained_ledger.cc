// Each subscription has one line. SID is in Base64, and COUNT is the number of open messages. Apart
// from those, the messages up to LAST that lie in no range are due.
//
//     retained SID LAST COUNT (SEQUENCE ID QOS)... (FIRST LAST)...
#include "protocol/mqtt/retained_ledger.hh"

#include "protocol/base64.hh"

#include <algorithm>

namespace wirebird::protocol::mqtt {

namespace {

/// Beyond this, a reconnect during the lookup repeats acknowledged messages.
constexpr std::size_t closed_ranges_max = 4096;

}  // namespace

void retained_ledger::begin(const std::string& sid, std::uint64_t last) {
  erase(sid);
  lookups_[sid].last = last;
}

void retained_ledger::erase(const std::string& sid) {
  if (const auto gone = lookups_.extract(sid))
    for (const auto& [sequence, each] : gone.mapped().open) messages_.erase(each.id);
}

std::vector<std::uint16_t> retained_ledger::finish(const std::string& sid) {
  std::vector<std::uint16_t> unfound;
  const auto found = lookups_.find(sid);
  if (found == lookups_.end()) return unfound;
  lookup& own = found->second;
  std::erase_if(own.open, [&](const auto& each) {
    if (each.second.is_restored && messages_.erase(each.second.id) > 0)
      unfound.push_back(each.second.id);
    return each.second.is_restored;
  });
  own.closed.clear();
  own.is_finished = true;
  if (own.open.empty()) lookups_.erase(found);
  return unfound;
}

bool retained_ledger::is_due(const std::string& sid, std::uint64_t sequence) const {
  const auto found = lookups_.find(sid);
  if (found == lookups_.end()) return false;
  const lookup& own = found->second;
  if (const auto message = own.open.find(sequence); message != own.open.end())
    return message->second.is_restored;
  return !own.is_finished && sequence <= own.last && !covers(own.closed, sequence);
}

std::uint16_t retained_ledger::restored_id(const std::string& sid, std::uint64_t sequence) const {
  const auto found = lookups_.find(sid);
  if (found == lookups_.end()) return 0;
  const auto message = found->second.open.find(sequence);
  return message == found->second.open.end() || !message->second.is_restored ? std::uint16_t{0}
                                                                             : message->second.id;
}

void retained_ledger::open(const std::string& sid, std::uint64_t sequence, std::uint16_t id,
                           std::uint8_t qos) {
  lookup& own = lookups_.try_emplace(sid, lookup{.is_finished = true}).first->second;
  messages_.erase(std::exchange(own.open[sequence], {id, qos}).id);
  if (id != 0) messages_[id] = {sid, sequence};
}

bool retained_ledger::close(const std::string& sid, std::uint64_t sequence) {
  const auto found = lookups_.find(sid);
  if (found == lookups_.end()) return false;
  lookup& own = found->second;
  if (const auto gone = own.open.extract(sequence)) messages_.erase(gone.mapped().id);
  if (!own.is_finished && own.closed.size() < closed_ranges_max)
    add_range(own.closed, sequence, sequence);
  if (!own.is_finished || !own.open.empty()) return false;
  lookups_.erase(found);
  return true;
}

bool retained_ledger::close(std::uint16_t id) {
  const auto gone = messages_.extract(id);
  return gone && close(gone.mapped().first, gone.mapped().second);
}

std::string retained_ledger::text(std::size_t bytes_max) const {
  std::string whole;
  std::string brief;
  for (const auto& [sid, each] : lookups_) {
    const std::string front = "\nretained " + to_base64(sid);
    append_word(brief.append(front),
                std::max(each.last, each.open.empty() ? 0 : each.open.rbegin()->first));
    append_word(whole.append(front), each.is_finished ? 0 : each.last);
    append_word(whole, each.open.size());
    for (const auto& [sequence, message] : each.open) {
      if (whole.size() > bytes_max) break;
      append_word(whole, sequence);
      append_word(whole, message.id);
      append_word(whole, message.qos);
    }
    append_ranges(whole, each.closed);
  }
  return whole.size() <= bytes_max ? whole : brief.size() <= bytes_max ? brief : std::string();
}

retained_ledger retained_ledger::read(std::string_view text, delivery_ledger& ids) {
  retained_ledger ledger;
  while (!text.empty()) ledger.read_line(take_until(text, '\n'), ids);
  return ledger;
}

void retained_ledger::read_line(std::string_view line, delivery_ledger& ids) {
  const auto number = [&line] { return number_in(take_until(line, ' ')); };
  if (take_until(line, ' ') != "retained") return;
  const std::string sid = from_base64(take_until(line, ' ')).value_or("");
  if (sid.empty() || contains(sid)) return;
  lookup& own = lookups_[sid];
  own.last = number();
  for (std::uint64_t left = number(); left > 0 && !line.empty(); --left) {
    const std::uint64_t sequence = number();
    auto id = static_cast<std::uint16_t>(number());
    const std::uint8_t qos = number() == 2 ? 2 : 1;
    if (own.open.contains(sequence)) continue;
    if (id != 0 && !ids.restore_retained(id, qos)) id = 0;
    own.open[sequence] = {id, qos, true};
    if (id != 0) messages_[id] = {sid, sequence};
  }
  for (std::uint64_t last = 0; !line.empty() && own.closed.size() < closed_ranges_max;) {
    const std::uint64_t first = last + number();
    last = first + number();
    add_range(own.closed, first, last);
  }
}

}  // namespace wirebird::protocol::mqtt
