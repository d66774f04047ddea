#include "dataplane/net/neighbours.hh"

#include <algorithm>
#include <utility>

namespace wirebird::net {

namespace {

std::array<std::uint64_t, 4> factors_from(std::uint64_t seed) noexcept {
  random dice(seed);
  return {dice.next(), dice.next(), dice.next(), dice.next()};
}

}  // namespace

neighbours::neighbours(neighbour_output& output, timer_wheel& timers, random& random,
                       counters& counts)
    : output_(output),
      timers_(timers),
      counts_(counts),
      factors_(factors_from(random.next())),
      slots_(slots, none),
      waiting_(waiting_frames_max) {
  for (std::size_t i = 0; i + 1 < waiting_.size(); ++i)
    waiting_[i].next = static_cast<index>(i + 1);
}

// --- the table ---

std::size_t neighbours::slot_of(const ip_address& address) const noexcept {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < factors_.size(); ++i)
    sum += factors_[i] * load_be32(address.octets.data() + 4 * i);
  // Without this step, some seeds would place the consecutive addresses of a network in long runs.
  sum = (sum ^ sum >> 32) * 0x9e3779b97f4a7c15U;
  return static_cast<std::size_t>(sum >> (64 - slot_bits));
}

neighbours::neighbour* neighbours::lookup(const ip_address& address) noexcept {
  for (std::size_t at = slot_of(address); slots_[at] != none; at = (at + 1) & (slots - 1))
    if (entries_[slots_[at]].address == address) return &entries_[slots_[at]];
  return nullptr;
}

neighbours::neighbour& neighbours::insert(const ip_address& address) noexcept {
  if (size_ == neighbours_max) {
    counts_.neighbours_evicted.add();
    drop_waiting(evictable_.front(), counts_.output_unresolved);
    remove(evictable_.front());
  } else if (free_.empty()) {
    neighbour& added = entries_.emplace_back();
    added.table = this;
    added.place = static_cast<index>(size_);
    free_.push_back(added);
  }
  neighbour& entry = free_.front();
  move_to_back(evictable_, entry);
  ++size_;
  std::size_t at = slot_of(address);
  while (slots_[at] != none) at = (at + 1) & (slots - 1);
  slots_[at] = entry.place;
  entry.address = address;
  entry.requests = 0;
  entry.used = instant::min();
  return entry;
}

void neighbours::unindex(const neighbour& entry) noexcept {
  std::size_t hole = slot_of(entry.address);
  while (slots_[hole] != entry.place) hole = (hole + 1) & (slots - 1);
  // Close the gap: an entry further on moves into the hole unless its own run begins behind it.
  for (std::size_t at = (hole + 1) & (slots - 1); slots_[at] != none; at = (at + 1) & (slots - 1)) {
    const std::size_t home = slot_of(entries_[slots_[at]].address);
    if (((at - home) & (slots - 1)) < ((at - hole) & (slots - 1))) continue;
    slots_[hole] = slots_[at];
    hole = at;
  }
  slots_[hole] = none;
}

void neighbours::remove(neighbour& entry) noexcept {
  if (entry.used != instant::min()) ++version_;
  unindex(entry);
  entry.disarm();
  entry.state = state::unused;
  if (std::exchange(entry.is_protected, false)) --protected_count_;
  move_to_back(free_, entry);
  --size_;
}

void neighbours::move_to_back(list& to, neighbour& entry) noexcept {
  entry.list_hook<list_tag>::unlink();
  to.push_back(entry);
}

void neighbours::protect(neighbour& entry, instant now) noexcept {
  entry.used = now;
  if (!entry.is_protected && protected_count_ == protected_neighbours_max) {
    neighbour& oldest = protected_.front();
    if (now - oldest.used < neighbour_protected_for) return move_to_back(evictable_, entry);
    oldest.is_protected = false;
    --protected_count_;
    move_to_back(evictable_, oldest);
  }
  if (!std::exchange(entry.is_protected, true)) ++protected_count_;
  move_to_back(protected_, entry);
}

// --- resolution ---

const mac_address* neighbours::find(const ip_address& address, instant now,
                                    neighbour_use use) noexcept {
  neighbour* entry = lookup(address);
  if (entry == nullptr) return nullptr;
  if (entry->state != state::reachable && entry->state != state::probing) return nullptr;
  if (use == neighbour_use::connection) protect(*entry, now);
  found_valid_until_ = now + header_template_lifetime;
  if (const instant old_at = entry->since + neighbour_fresh_for; now < old_at) {
    found_valid_until_ = std::min(found_valid_until_, old_at);
  } else if (entry->state == state::reachable && output_.has_room_for_probe() &&
             probes_.allow(now)) {
    entry->state = state::probing;
    ask(*entry, entry->mac, now);
  }
  return &entry->mac;
}

void neighbours::resolve(const ip_address& address, frame&& packet, instant now,
                         neighbour_use use) noexcept {
  neighbour* entry = lookup(address);
  const bool held_down = entry != nullptr && entry->state == state::unreachable &&
                         now - entry->since < unreachable_for;
  if (held_down) {
    counts_.output_unreachable.add();
    return;
  }
  if (entry == nullptr || entry->state == state::unreachable) {
    if (!resolutions_for(use).allow(now)) {
      counts_.resolutions_rate_limited.add();
      return;
    }
    if (entry == nullptr) entry = &insert(address);
    start_resolving(*entry, use, now);
  }
  if (use == neighbour_use::connection) protect(*entry, now);
  enqueue(*entry, std::move(packet), use);
}

std::optional<bool> neighbours::check_reachability(const ip_address& address, duration fresh_for,
                                                   instant now) noexcept {
  neighbour* entry = lookup(address);
  if (entry == nullptr) {
    entry = &insert(address);
    start_resolving(*entry, neighbour_use::connection, now);
  }
  protect(*entry, now);
  if (entry->state != state::reachable && entry->state != state::unreachable) return std::nullopt;
  if (now - entry->since < fresh_for) return entry->state == state::reachable;
  if (entry->state == state::unreachable) {
    start_resolving(*entry, neighbour_use::connection, now);
    return false;
  }
  entry->state = state::probing;
  ask(*entry, entry->mac, now);
  return std::nullopt;
}

void neighbours::start_resolving(neighbour& entry, neighbour_use use, instant now) noexcept {
  entry.resolved_for = use;
  entry.state = state::resolving;
  entry.requests = 0;
  ask(entry, broadcast_mac, now);
}

void neighbours::ask(neighbour& entry, const mac_address& at, instant now) noexcept {
  ++entry.requests;
  timers_.arm(entry, now + arp_request_interval);
  output_.request(entry.address, at);
}

void neighbours::on_deadline(neighbour& entry, instant now) noexcept {
  if (entry.requests < arp_requests_max) {
    ask(entry, entry.state == state::probing ? entry.mac : broadcast_mac, now);
    return;
  }
  counts_.neighbours_unreachable.add();
  if (entry.state == state::probing) {
    remove(entry);  // it may have moved: the next packet asks all hosts
    return;
  }
  entry.state = state::unreachable;
  entry.since = now;
  drop_waiting(entry, counts_.output_unreachable);
}

bool neighbours::update(const ip_address& address, const mac_address& mac, instant now) noexcept {
  neighbour* entry = lookup(address);
  if (entry == nullptr) return false;
  const bool had_address = entry->state == state::reachable || entry->state == state::probing;
  if (!had_address) {
    resolutions_for(entry->resolved_for).refund();
    counts_.neighbours_learnt.add();
  } else if (entry->mac != mac) {
    counts_.neighbours_moved.add();
    ++version_;
  }
  confirm(*entry, mac, now);
  return true;
}

void neighbours::learn(const ip_address& address, const mac_address& mac, instant now) noexcept {
  if (size_ == neighbours_max && evictable_.front().waiting > 0) {
    move_to_back(evictable_, evictable_.front());
    return counts_.neighbours_refused.add();
  }
  counts_.neighbours_learnt.add();
  confirm(insert(address), mac, now);
}

void neighbours::confirm(neighbour& entry, const mac_address& mac, instant now) noexcept {
  entry.disarm();
  entry.state = state::reachable;
  entry.requests = 0;
  entry.mac = mac;
  entry.since = now;
  while (entry.waiting > 0) output_.transmit(dequeue(entry), mac);
}

// --- packets that wait ---

void neighbours::enqueue(neighbour& entry, frame&& packet, neighbour_use use) noexcept {
  if (entry.waiting == waiting_frames_per_neighbour_max) {
    counts_.output_unresolved.add();
    const frame oldest = dequeue(entry);
  }
  if (waiting_count_ >=
      (use == neighbour_use::connection ? waiting_frames_max : waiting_transient_frames_max)) {
    counts_.output_unresolved.add();
    return;
  }
  const index place = free_waiting_;
  free_waiting_ = std::exchange(waiting_[place].next, none);
  waiting_[place].packet = std::move(packet);
  if (entry.waiting == 0)
    entry.first_waiting = place;
  else
    waiting_[entry.last_waiting].next = place;
  entry.last_waiting = place;
  ++entry.waiting;
  ++waiting_count_;
}

frame neighbours::dequeue(neighbour& entry) noexcept {
  const index place = entry.first_waiting;
  waiting_packet& first = waiting_[place];
  entry.first_waiting = std::exchange(first.next, free_waiting_);
  free_waiting_ = place;
  --entry.waiting;
  --waiting_count_;
  return std::move(first.packet);
}

void neighbours::drop_waiting(neighbour& entry, counter& reason) noexcept {
  while (entry.waiting > 0) {
    reason.add();
    const frame dropped = dequeue(entry);
  }
}

}  // namespace wirebird::net
