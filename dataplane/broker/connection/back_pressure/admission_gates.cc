#include "dataplane/broker/connection/back_pressure/admission_gates.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/connection/back_pressure/admission_gate.hh"
#include "dataplane/broker/connection/back_pressure/wait_ids.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/subjects/link_peer.hh"
#include "dataplane/broker/subjects/subscriptions.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>

namespace wirebird::broker {
namespace {

/// A peer can name any number of subscribers. Those beyond the limit only lack a gate.
constexpr std::size_t gates_max = 1024;
/// A prime, because the ids on one worker advance by the number of workers.
constexpr std::size_t note_slots = 1021;
constexpr std::size_t noted_subject_bytes = 44;
/// A longer list of subscriptions is assumed to contain the laggard.
constexpr std::size_t searched_entries_max = 256;

/// Whether the laggard may be a route, or lie behind it.
bool may_be_behind_route(const laggard& behind, unsigned route) noexcept {
  return !behind.is_here && (!is_routed(behind.subscriber) || peer_in(behind.subscriber) == route);
}

/// Whether the laggard may be the owner of this subscription, or lie behind it.
bool may_be_behind(const laggard& behind, const subscription& entry) noexcept {
  const std::uint64_t id = with_level(behind.subscriber, 0);
  switch (entry.kind) {
    case subscriber_kind::client: return entry.owner->id() == id;
    case subscriber_kind::worker: return !behind.is_here && !is_routed(id);
    case subscriber_kind::route: return may_be_behind_route(behind, entry.number);
    case subscriber_kind::link: break;
  }
  const link_peer& peer = peer_of(entry);
  if (peer.of == link_class::routed_leaf) return may_be_behind_route(behind, peer.route);
  if (id == 0) return !peer.is_here;
  return is_routed(id) ? peer_in(id) == peer_of_edge(peer.link) : peer.link == id;
}

bool may_be_among(const laggard& behind, std::span<subscription* const> entries) noexcept {
  return entries.size() > searched_entries_max ||
         std::ranges::any_of(entries,
                             [&](const subscription* one) { return may_be_behind(behind, *one); });
}

/// returns: 0 if a message does not reach the laggard, and otherwise the number of receivers among
/// which a queue group chooses, which is 1 for a plain subscription.
std::uint64_t count_alternatives(const laggard& behind, const match_result& plan) noexcept {
  bool is_plain = plan.crosses_accounts() || may_be_among(behind, plan.plain()) ||
                  may_be_among(behind, plan.links()) ||
                  (plan.workers() != 0 && !behind.is_here && !is_routed(behind.subscriber));
  plan.routes().for_each([&](unsigned route) { is_plain |= may_be_behind_route(behind, route); });
  if (is_plain) return 1;
  for (std::size_t i = 0; i < plan.groups(); ++i) {
    const bool is_behind_links = plan.group(i).all.empty();
    const auto entries = is_behind_links ? plan.link_members(i) : plan.group(i).all;
    if (!may_be_among(behind, entries)) continue;
    if (behind.subscriber == 0) return 1;
    // A window, or a link that lags, stands for all the members behind it.
    if (behind.cause != wait_cause::subscriber) return entries.size();
    if (!is_behind_links) return plan.group(i).weight;
    std::uint64_t members = 0;
    for (const subscription* const one : entries)
      members += is_routed(behind.subscriber) ? one->weight : 1;
    return members;
  }
  return 0;
}

/// Only a client that knows of no other member which keeps up waits long for a member of a group.
/// The others may lag without a gate, because a peer reports one laggard for each client.
bool has_waited_long(publisher& client, std::uint64_t laggard_id) {
  const laggard& last = client.paced().for_subscriber.waits_for;
  return with_level(last.subscriber, 0) == laggard_id && last.wait_max > first_wait_max;
}

}  // namespace

/// The last input that a client has published.
struct admission_gates::note {
  std::uint64_t client = 0;
  account_id account = accounts::global_id;
  admission_gate::history history;
  bool has_waited = false;  ///< so publisher::paced() allocates nothing
  std::uint8_t level = 0;
  std::uint8_t subject_bytes = 0;
  std::array<char, noted_subject_bytes> subject{};

  void add_wait(const publisher_wait& last) noexcept {
    auto& [latest, earlier] = history.waits;
    const std::uint64_t laggard_id = with_level(last.waits_for.subscriber, 0);
    if (laggard_id != latest.laggard) earlier = latest;
    latest = {laggard_id, last.ended_at};
  }
  [[nodiscard]] gate_key key_for(const laggard& behind) const noexcept {
    return {with_level(behind.subscriber, 0), account, level};
  }
};

admission_gates::admission_gates(output_context& flow) noexcept : flow_(flow) {}

admission_gates::~admission_gates() = default;

std::uint64_t admission_gates::limit_bytes() const noexcept {
  const std::uint64_t most =
      std::min<std::uint64_t>(level_bytes_max, flow_.memory_use.shares().output / gate_fraction);
  return std::max<std::uint64_t>(most / flow_.workers, std::min(most, gate_bytes_min));
}

bool admission_gates::admits(publisher& from, const next_input& next, instant now) {
  if (!crowded_.empty() && from.may_wait_for_turn(now)) {
    const account_id account = from.terms().account->id;
    const unsigned level = from.wait_level();
    const note* const previous = note_of(from.id());
    const auto before = previous == nullptr ? admission_gate::history() : previous->history;
    match_ref plan;
    bool is_trial = false;
    // A decision leaves the list unchanged unless the client waits.
    for (admission_gate* const gate : crowded_) {
      if (!gate->concerns(account, level, next.subject)) continue;
      if (next.interest != nullptr) {
        if (!plan) plan = next.interest->match(next.subject, account);
        const bool is_on_its_way = has_waited_long(from, gate->key().laggard)
                                       ? count_alternatives(gate->behind(), *plan) != 0
                                       : leads_to(*gate, *plan, next.subject);
        if (!is_on_its_way) continue;
      }
      const auto result = gate->decide(from, next, before, now);
      if (result == admission_gate::result::wait) return false;
      is_trial |= result == admission_gate::result::trial;
    }
    if (is_trial) {
      from.paced().tried_at = now;
      from.paced().tried_bytes = next.bytes;
    }
  }
  if (!next.is_complete) return true;
  take_note(from, next);
  if (note& own = notes_[from.id() % note_slots]; own.has_waited)
    own.add_wait(from.paced().for_subscriber);
  return true;
}

/// A queue group with a member that keeps up has no gate, just as its publishers do not wait.
bool admission_gates::leads_to(const admission_gate& gate, const match_result& plan,
                               std::string_view subject) const {
  const std::uint64_t alternatives = count_alternatives(gate.behind(), plan);
  if (alternatives <= 1) return alternatives == 1;
  // The other members may have caught up only because the queue has kept their messages back.
  if (gate.has_queue()) return true;
  const auto laggards = std::ranges::count_if(gates_, [&](const auto& each) {
    return each.first.laggard != 0 &&
           each.second->concerns(gate.key().account, gate.key().level, subject);
  });
  return static_cast<std::uint64_t>(laggards) >= alternatives;
}

void admission_gates::take_note(const publisher& from, const next_input& next) {
  if (notes_.empty()) notes_.resize(note_slots);
  note& own = notes_[from.id() % note_slots];
  if (own.client != from.id()) own = {};
  own.client = from.id();
  own.account = from.terms().account->id;
  own.history.bytes = next.bytes;
  own.level = static_cast<std::uint8_t>(from.wait_level());
  own.subject_bytes =
      static_cast<std::uint8_t>(next.subject.copy(own.subject.data(), own.subject.size()));
}

const admission_gates::note* admission_gates::note_of(std::uint64_t client) const noexcept {
  if (notes_.empty()) return nullptr;
  const note& found = notes_[client % note_slots];
  return found.client == client ? &found : nullptr;
}

admission_gate* admission_gates::find_or_add(const gate_key& key, instant now) {
  if (const auto found = gates_.find(key); found != gates_.end()) return found->second.get();
  if (is_stopped_ || gates_.size() >= gates_max) return nullptr;
  return (gates_[key] = std::make_unique<admission_gate>(*this, key, now)).get();
}

void admission_gates::remove(gate_key key) {
  const auto removed = gates_.extract(key);
  std::erase(crowded_, removed.mapped().get());
  if (gates_.empty()) std::vector<note>().swap(notes_);
}

void admission_gates::on_wait(std::uint64_t client, const laggard& behind, instant until,
                              instant now) {
  const note* const last = note_of(client);
  // Without a note the gate stays empty, but it makes the worker take notes.
  admission_gate* const gate = find_or_add(
      last != nullptr ? last->key_for(behind) : gate_key{with_level(behind.subscriber, 0)}, now);
  if (gate == nullptr) return;
  gate->on_wait(client, behind, until, now);
  if (last == nullptr) return;
  notes_[client % note_slots].has_waited = true;
  gate->add({last->subject.data(), last->subject_bytes}, last->history.bytes, now);
}

void admission_gates::on_wait_shortened(std::uint64_t client, const laggard& behind, instant until,
                                        instant now) {
  const note* const last = note_of(client);
  if (last == nullptr) return;
  if (const auto found = gates_.find(last->key_for(behind)); found != gates_.end())
    found->second->on_wait_shortened(client, until, now);
}

void admission_gates::on_caught_up(std::uint64_t id) {
  const std::uint64_t laggard_id = with_level(id, 0);
  for (auto each = gates_.lower_bound({laggard_id, account_id{}});
       each != gates_.end() && each->first.laggard == laggard_id; ++each)
    if (each->second->behind().subscriber == id) each->second->open(flow_.tasks.now());
}

bool admission_gates::on_stored(account_id account, std::string_view subject, std::uint32_t bytes) {
  const instant now = flow_.tasks.now();
  admission_gate* const gate = find_or_add({.account = account}, now);
  if (gate != nullptr) gate->add(subject.substr(0, noted_subject_bytes), bytes, now);
  return gate != nullptr;
}

void admission_gates::on_sent(account_id account, std::uint32_t bytes) {
  if (const auto found = gates_.find({.account = account}); found != gates_.end())
    found->second->subtract(bytes, flow_.tasks.now());
}

void admission_gates::stop() noexcept {
  is_stopped_ = true;
  crowded_.clear();
  gates_.clear();
  std::vector<note>().swap(notes_);
}

}  // namespace wirebird::broker
