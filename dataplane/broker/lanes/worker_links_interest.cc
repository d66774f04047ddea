// How the interest of this worker reaches the others: through the directory, or through all lanes.

#include "dataplane/broker/lanes/worker_links.hh"

#include <bit>

namespace wirebird::broker {

crossing::interest_holder worker_links::holder_of(link_class of,
                                                  std::uint64_t number) const noexcept {
  return {number, static_cast<std::uint8_t>(of), static_cast<std::uint8_t>(self())};
}

template <typename Record>
void worker_links::replicate(const Record& change, bool adds_interest) {
  const std::uint64_t number = barriers_.next_change();
  if (adds_interest) {
    last_replicated_ = number;
    barriers_.request(number);
  }
  for (worker_link& each : links_.all) push_surely(each, change);
}

void worker_links::on_interest(const interest_change& changed) {
  if (!changed.queue.empty() || !shared_interest::covers(changed.subject)) {
    replicate(crossing::interest{changed.subject, changed.queue, changed.members, changed.filtered,
                                 changed.route, changed.replaces_denied, changed.denied},
              changed.members > 0);
  } else {
    crossing::interest_holder holder =
        holder_of(changed.route ? link_class::route : link_class::none, changed.route.value_or(0));
    holder.width_log = static_cast<std::uint8_t>(std::bit_width(changed.members / 2));
    holder.filtered = changed.filtered;
    change_shared(changed.subject, holder, changed.members > 0);
  }
  if (!changed.route) request_fences();
}

void worker_links::on_link_interest(const link_peer& peer, const interest_change& changed) {
  const crossing::interest_holder holder = holder_of(peer.of, peer.number);
  if (changed.subject.empty() && !peer.is_shared) finish_removals(&holder);
  if (!changed.subject.empty() && peer.is_shared && changed.queue.empty() &&
      shared_interest::covers(changed.subject))
    change_shared(changed.subject, holder, changed.members > 0);
  else
    replicate(
        crossing::link_interest{peer.number, peer.link, holder.of, peer.is_import, peer.rank,
                                changed.members, peer.origin_name, changed.subject, changed.queue,
                                static_cast<std::uint16_t>(peer.route), peer.takes_text,
                                peer.is_shared, peer.is_wirebird, peer.knows_topology, peer.region},
        changed.members > 0 || changed.subject.empty());
  if (contains(interest_shown_to(link_class::route), peer.of)) request_fences();
}

/// The request for the mark gets a later stamp than all records that are on the lanes by now.
void worker_links::request_remote_fences() {
  const std::uint64_t late = backed_up_ > 0 ? crossing::worker_set::bit(self()) : 0;
  for (const unsigned worker : data_workers_)
    send_signal(worker, {.event = crossing::route_event::fence_wanted, .late_workers = late});
}

void worker_links::tell_route_state(const crossing::route_state& changed) {
  const crossing::interest_holder holder = holder_of(link_class::route, changed.route);
  if (changed.is_forgotten) finish_removals(&holder);
  for (worker_link& each : links_.all) push_surely(each, changed);
}

std::uint64_t worker_links::send_fence() {
  if (!alone()) replicate(crossing::fence{}, false);
  return barriers_.changes();
}

void worker_links::change_shared(std::string_view subject, const crossing::interest_holder& holder,
                                 bool is_wanted) {
  const auto key = [&] { return removal{link_class{holder.of}, holder.number, subject}; };
  if (is_wanted || barriers_.is_known(last_replicated_)) {
    if (!removals_.empty()) removals_.erase(key());
    shared_.set(subject, holder, is_wanted);
  } else {
    // The replicated interest may replace this one, and no message may fall between the two.
    removals_[key()] = last_replicated_;
  }
  update_mirrors(subject, holder, is_wanted);
}

void worker_links::update_mirrors(std::string_view subject, const crossing::interest_holder& holder,
                                  bool is_wanted) {
  const auto& mirrors = shared_.directory().mirrors[holder.of];
  const std::uint64_t epoch = mirrors.epoch;  // before the set, which then has all of this epoch
  crossing::worker_set workers(mirrors.workers);
  workers.remove(self());
  if (!workers.empty()) barriers_.next_change();
  for (const unsigned worker : workers)
    push_surely(links_[worker], crossing::mirrored_interest{holder, epoch, is_wanted, subject});
}

void worker_links::finish_removals(const crossing::interest_holder* gone) {
  std::erase_if(removals_, [&](const auto& each) {
    const auto& [of, number, subject] = each.first;
    const crossing::interest_holder holder = holder_of(of, number);
    if (gone != nullptr ? !holder.is_same(*gone) : !barriers_.is_known(each.second)) return false;
    shared_.set(subject, holder, false);
    update_mirrors(subject, holder, false);  // a new mirror may have copied the entry meanwhile
    return true;
  });
}

}  // namespace wirebird::broker
