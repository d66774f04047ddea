#include "dataplane/broker/arrivals/lane_reader.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/limits.hh"

#include <algorithm>
#include <string>
#include <utility>

namespace wirebird::broker {

namespace {

/// returns: the work that a change of interest takes beyond that of an ordinary record.
std::size_t further_table_work(byte_view record) noexcept {
  switch (crossing::kind_of(record)) {
    case crossing::record_kind::interest: {
      constexpr std::size_t denied_bytes_per_change = 16;
      const crossing::interest change = crossing::read_interest(record);
      return table_work_of(change.subject) - 1 + change.denied.size() / denied_bytes_per_change;
    }
    case crossing::record_kind::link_interest:
      return table_work_of(crossing::read_link_interest(record).subject) - 1;
    default: return 0;
  }
}

}  // namespace

bool lane_reader::receive_from_all(instant now) {
  with_.interest.refresh();
  if (has_no_records()) return false;
  const crossing::worker_set read = take_turn(now);
  report_congestion(read, now);
  while (!waiting_.empty() && merge_.has_reached(waiting_.front().stamp)) {
    publisher* const reader = with_.connections.find(waiting_.front().connection);
    waiting_.pop_front();
    if (reader != nullptr) reader->on_older_delivered(now);
  }
  return !read.empty();
}

bool lane_reader::admit_without_records(publisher& reader, std::size_t unread_bytes) {
  if (lanes_.all.empty()) {
    reader.set_admitted_bytes(SIZE_MAX);
    return true;
  }
  with_.interest.refresh();
  if (!has_no_records()) return false;
  reader.set_admitted_bytes(unread_bytes);
  return true;
}

[[gnu::noinline]] bool lane_reader::admit_more(publisher& reader, std::size_t unread_bytes,
                                               instant now) {
  if (admit_without_records(reader, unread_bytes)) return true;
  reader.set_admitted_bytes(unread_bytes);
  // After a turn that has left records, the lanes continue in the next iteration.
  if (merge_.empty()) take_turn(now);
  if (!merge_.empty() && reader.is_open()) {
    waiting_.push_back({lanes_.clock->now(), reader.id()});
    reader.pause_for_order();
  }
  return reader.may_read();
}

crossing::worker_set lane_reader::take_turn(instant now) {
  crossing::worker_set read;
  std::size_t taken = 0;
  bool has_outlets = false;
  merge_.start();
  with_.interest.refresh();
  while (!merge_.empty()) {
    worker_link& from = merge_.oldest_lane();
    if (from.is_stalled) break;
    if (taken >= bytes_per_step) {
      if (std::exchange(has_outlets, false)) with_.messages.close_outlets();
      if (!with_.tasks.has_time()) break;
      taken = 0;
    }
    byte_view record = merge_.oldest_record();
    if (crossing::kind_of(record) == crossing::record_kind::detached)
      record = crossing::read_detached(record).record;
    taken += std::max(record.size(), record_cost_bytes);
    read.add(from.to.worker);
    if (crossing::kind_of(record) == crossing::record_kind::message) [[likely]] {
      if (record[offsetof(lane_batch, is_busy)] == 0) quiet_senders_.add(from.to.worker);
      has_outlets = true;
      if (!with_.messages.deliver(from, record, now)) break;  // the record has to be read again
    } else {
      if (std::exchange(has_outlets, false)) with_.messages.close_outlets();
      taken += record_cost_bytes * further_table_work(record);
      apply(from, record, now);
    }
    merge_.pop();
  }
  if (has_outlets) with_.messages.close_outlets();
  lanes_.unacknowledged.add(read);
  return read;
}

void lane_reader::report_congestion(crossing::worker_set lanes, instant now) noexcept {
  if (now >= period_end_) {
    earlier_quiet_senders_ = std::exchange(quiet_senders_, {});
    period_end_ = now + stream::policy::active_time;
  }
  crossing::worker_set quiet = quiet_senders_;
  quiet.add(earlier_quiet_senders_);
  if (with_.tasks.has_quiet_clients()) quiet.add(lanes_.self);
  const bool is_behind = !merge_.empty() || with_.flushes.is_behind() || lanes_.deferred_bytes > 0;
  for (const unsigned worker : lanes) {
    worker_link& from = lanes_[worker];
    crossing::worker_set delayed = quiet;
    delayed.remove(worker);
    from.to.in->set_delays_quiet_clients(!delayed.empty());
    const unsigned congestion = from.is_stalled || is_behind
                                    ? std::min(from.congestion + 1, lane_congestion_max)
                                    : std::max(from.congestion, 1U) - 1;
    if (std::exchange(from.congestion, congestion) != congestion)
      from.to.in->set_congestion(congestion);
  }
}

[[gnu::noinline]] void lane_reader::apply(const worker_link& from, byte_view record, instant now) {
  switch (crossing::kind_of(record)) {
    case crossing::record_kind::interest: {
      const crossing::interest change = crossing::read_interest(record);
      with_.interest.set_interest(from.to.worker,
                                  {change.subject, change.queue, change.members, change.filtered,
                                   change.route, change.replaces_denied, change.denied});
      break;
    }
    case crossing::record_kind::mirrored:
      with_.mirror.apply(crossing::read_mirrored(record));
      break;
    case crossing::record_kind::fence: break;
    case crossing::record_kind::no_responders:
      with_.messages.on_no_responders(crossing::read_no_responders(record), now);
      break;
    case crossing::record_kind::backpressure:
      on_backpressure(crossing::read_backpressure(record), now);
      break;
    case crossing::record_kind::resume:
      with_.stopped.on_caught_up(crossing::read_resume(record).subscriber);
      break;
    case crossing::record_kind::pace: on_pace(crossing::read_pace(record), now); break;
    case crossing::record_kind::link_interest:
      on_link_interest(from.to.worker, crossing::read_link_interest(record));
      break;
    case crossing::record_kind::leaf_joined: {
      const crossing::leaf_joined joined = crossing::read_leaf_joined(record);
      if (leaf_joins != nullptr) leaf_joins->on_leaf_joined(joined.link, joined.identity, now);
      break;
    }
    case crossing::record_kind::route_state:
      with_.routes.apply(crossing::read_route_state(record));
      break;
    case crossing::record_kind::route_signal:
      route_signals->on_signal(crossing::read_route_signal(record), now);
      break;
    case crossing::record_kind::message:
    case crossing::record_kind::detached: check(false, "take_turn() handles these records");
  }
}

void lane_reader::on_link_interest(unsigned worker, const crossing::link_interest& change) {
  with_.linked.apply({.number = change.peer,
                      .link = change.link,
                      .of = static_cast<link_class>(change.of),
                      .worker = static_cast<std::uint8_t>(worker),
                      .is_import = change.is_import,
                      .takes_text = change.takes_text,
                      .is_shared = change.is_shared,
                      .is_wirebird = change.is_wirebird,
                      .knows_topology = change.knows_topology,
                      .region = change.region,
                      .rank = change.rank,
                      .route = change.route,
                      .origin_name = std::string(change.origin)},
                     {change.subject, change.queue, change.members});
}

void lane_reader::on_backpressure(const crossing::backpressure& report, instant now) {
  const laggard behind{report.subscriber, report.rate, report.offered,
                       duration(static_cast<duration::rep>(report.nanoseconds)),
                       static_cast<wait_cause>(report.cause)};
  with_.publishers.stop_publisher({report.publisher, report.at_peer, lanes_.self}, behind, now);
}

void lane_reader::on_pace(const crossing::pace& shown, instant now) {
  with_.publishers.show_pace({shown.publisher, shown.at_peer, lanes_.self}, shown.subscriber,
                             shown.rate, now);
}

}  // namespace wirebird::broker
