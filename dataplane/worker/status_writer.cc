#include "dataplane/worker/status_writer.hh"

#include "dataplane/broker/types/link_census.hh"
#include "dataplane/stream/tls_facts.hh"
#include "dataplane/worker/all_counters.hh"
#include "dataplane/worker/worker.hh"
#include "protocol/plane/messages.hh"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include <sys/resource.h>

namespace wirebird::worker {

namespace {

using protocol::plane::connection_row;
using protocol::plane::worker_record;

[[nodiscard]] std::int64_t nanoseconds(instant at) noexcept {
  return at.time_since_epoch().count();
}

/// The members that clients and routes have in common.
[[nodiscard]] connection_row common_row_of(const auto& from) noexcept {
  connection_row row{};
  row.start_ns = nanoseconds(from.start);
  row.last_activity_ns = nanoseconds(from.last_activity);
  row.rtt_ns = from.round_trip.count();
  row.compression = static_cast<std::uint64_t>(from.compression);
  row.pending_bytes = from.pending_bytes;
  row.in_msgs = from.traffic.in_msgs;
  row.out_msgs = from.traffic.out_msgs;
  row.in_bytes = from.traffic.in_bytes;
  row.out_bytes = from.traffic.out_bytes;
  row.subscriptions = static_cast<std::uint32_t>(from.subscriptions);
  return row;
}

[[nodiscard]] connection_row row_of(const broker::route_summary& from) noexcept {
  connection_row row = common_row_of(from);
  row.cid = from.identity.id;
  row.port = from.identity.remote.port;
  row.address = from.identity.remote.address.octets;
  row.name.assign(from.peer_name);
  row.route_flow = from.flow;
  return row;
}

[[nodiscard]] protocol::plane::traffic_record record_of(
    const broker::session_traffic& from) noexcept {
  return {from.in_msgs, from.in_bytes, from.out_msgs, from.out_bytes};
}

[[nodiscard]] protocol::plane::flow_record record_of(const broker::flow_summary& from) noexcept {
  return {.msgs_per_sec = from.messages_per_second,
          .bytes_per_sec = from.bytes_per_second,
          .throttled_ns = static_cast<std::uint64_t>(from.throttled_for.count()),
          .dropped_msgs = from.dropped.messages,
          .dropped_bytes = from.dropped.bytes,
          .is_throttled = from.is_throttled ? 1U : 0U,
          .policy = static_cast<std::uint32_t>(from.policy)};
}

void describe_tls(const stream::tls_facts& from, protocol::plane::tls_record& into) noexcept {
  into.version.assign(from.version);
  into.suite.assign(from.suite);
  into.came_first = from.came_first;
  if (from.peer == nullptr) return;
  into.has_certificate = 1;
  into.subject.assign(from.peer->subject);
  into.key_digest = from.peer->key_digest;
  into.digest = from.peer->digest;
}

void write_histogram(std::uint8_t* at, const time_histogram& from) noexcept {
  protocol::plane::store_words(at, from.counts().data(), sizeof from.counts());
}

void write_row(std::uint8_t* rows, std::size_t index, const connection_row& row) noexcept {
  protocol::plane::write_locked(rows + index * protocol::plane::row_stride, &row, sizeof row);
}

}  // namespace

connection_row row_of(const broker::session_summary& from, const broker::close_reason* why,
                      instant now) noexcept {
  connection_row row = common_row_of(from);
  row.cid = from.id;
  row.port = from.remote.port;
  if (from.is_websocket) row.speaks = protocol::plane::client_protocol::websocket;
  if (from.is_mqtt) row.speaks = protocol::plane::client_protocol::mqtt;
  if (from.link == broker::link_class::leaf) row.leaf = protocol::plane::leaf_role::hub;
  if (from.link == broker::link_class::hub) row.leaf = protocol::plane::leaf_role::spoke;
  row.address = from.remote.address.octets;
  row.name.assign(from.name);
  row.lang.assign(from.lang);
  row.version.assign(from.version);
  row.set_user(from.user);
  row.user_max_connections = static_cast<std::uint64_t>(std::max(from.user_max_connections, 0));
  row.proxy_key.assign(from.proxy_key);
  row.process = {from.process.pid, from.process.is_local, from.process.uses_shared_memory};
  row.flow = record_of(from.flow);
  row.replaced_msgs = from.flow.totals.replaced;
  row.conflated_msgs = from.flow.totals.conflated;
  row.unreported_msgs = from.flow.totals.unreported;
  row.takes_info = from.takes_info ? 1 : 0;
  row.account_id = from.account.empty() ? 0 : from.account_id + 1;
  if (from.account != accounts::global_name) row.account.assign(from.account);
  if (from.tls != nullptr) describe_tls(*from.tls, row.tls);
  if (why == nullptr) return row;
  row.stop_ns = nanoseconds(now);
  row.reason.assign(to_string(*why));
  return row;
}

void set_path(connection_row& row, const stream::path_facts& from) noexcept {
  row.behind_gap = from.behind_gap;
  row.path = {.round_trip_ns = static_cast<std::uint64_t>(from.round_trip.count()),
              .variation_ns = static_cast<std::uint64_t>(from.variation.count()),
              .timeout_ns = static_cast<std::uint64_t>(from.timeout.count()),
              .congestion_window = from.congestion_window,
              .peer_window = from.peer_window,
              .in_flight = from.in_flight,
              .retransmitted = from.retransmitted,
              .segment_bytes = from.segment_bytes,
              .threshold = from.threshold,
              .false_alarms = from.false_alarms,
              .reordered = from.reordered,
              .window_closed_ns = static_cast<std::uint64_t>(from.window_closed.count())};
}

void status_writer::begin(worker& self, std::uint64_t number, instant now) noexcept {
  // These bits may belong to a later request, which gets a sweep of its own.
  const std::uint64_t wanted = wanted_.load(std::memory_order_relaxed);
  at_work_on_ = number;
  rows_ = (wanted & protocol::plane::wanted_no_rows) == 0;
  paths_ = rows_ && (wanted & protocol::plane::wanted_paths) != 0;
  if (rows_) {
    begin_rows(self);
    if ((wanted & protocol::plane::wanted_first_rows) != 0 &&
        self.broker.open_sessions() > protocol::plane::first_rows)
      ids_left_ = std::exchange(places_left_, 0);
  }
  leaves_left_ = rows_ ? self.broker.leaf_places() : 0;
  cache_ = (wanted & protocol::plane::wanted_cache) != 0;
  cache_walk_ = {};
  const bool has_accounts = (wanted & protocol::plane::wanted_accounts) != 0;
  accounts_left_ = has_accounts ? self.broker.account_places() : 0;
  accounts_written_ = 0;
  if (self.port && (wanted & protocol::plane::wanted_network) != 0)
    network_.begin_list(*self.port, self.number == self.port->first_worker, now);
}

void status_writer::begin_rows(const worker& self) noexcept {
  share_.tokens.clear_open();
  first_ids_.clear();
  places_left_ = self.broker.places();
  rows_written_ = 0;
  rows_missing_ = rows_omitted_ = tokens_missing_ = 0;
}

void status_writer::choose_first_rows(const worker& self) noexcept {
  for (std::size_t i = 0; i < ids_per_step && ids_left_ > 0; ++i)
    if (const std::uint64_t id = self.broker.open_client_at(--ids_left_); id != 0)
      first_ids_.add(id);
  if (ids_left_ > 0) return;
  const std::size_t clients = self.broker.open_sessions();
  if (!first_ids_.is_full() || clients <= protocol::plane::first_rows) return begin_rows(self);
  rows_omitted_ = clients - protocol::plane::first_rows;
}

/// A client that has left, or that the walk has met twice, would leave the page short. All clients
/// then get a row.
void status_writer::copy_first_rows(const worker& self) noexcept {
  const std::size_t rows = paths_ ? rows_with_paths_per_step : rows_per_step;
  for (std::size_t i = 0; i < rows && !first_ids_.empty(); ++i) {
    const std::uint64_t id = first_ids_.take_highest();
    const bool is_repeated = !first_ids_.empty() && first_ids_.highest() == id;
    if (is_repeated || !copy_row(self, self.broker.place_of(id))) return begin_rows(self);
  }
}

void status_writer::add_row(const broker::session_summary& client,
                            const connection_row& row) noexcept {
  if (rows_written_ == share_.row_count) {
    ++rows_missing_;
    return;
  }
  if ((paths_ || row.has_long_name()) &&
      !share_.tokens.add_open(client.id, details_of(client, row)))
    ++tokens_missing_;
  write_row(share_.rows, rows_written_++, row);
}

void status_writer::copy_rows(const worker& self) noexcept {
  // Sessions may have ended since the last step; see broker::places().
  places_left_ = std::min(places_left_, self.broker.places());
  const std::size_t rows = paths_ ? rows_with_paths_per_step : rows_per_step;
  for (std::size_t i = 0; i < rows && places_left_ > 0; ++i) copy_row(self, --places_left_);
}

bool status_writer::copy_row(const worker& self, std::size_t place) noexcept {
  const auto summary = self.broker.summary(place);
  if (!summary) return false;
  connection_row row = row_of(*summary, nullptr, {});
  if (paths_) set_path(row, self.broker.facts(place));
  add_row(*summary, row);
  return true;
}

void status_writer::copy_leaves(const worker& self) noexcept {
  leaves_left_ = std::min(leaves_left_, self.broker.leaf_places());
  for (std::size_t i = 0; i < rows_per_step && leaves_left_ > 0; ++i) {
    const auto summary = self.broker.leaf_summary(--leaves_left_);
    if (summary) add_row(*summary, row_of(*summary, nullptr, {}));
  }
}

void status_writer::copy_accounts(const worker& self) noexcept {
  for (std::size_t i = 0; i < accounts_per_step && accounts_left_ > 0; ++i) {
    const auto from = self.broker.account(--accounts_left_);
    if (!from || accounts_written_ == share_.account_count) continue;
    const protocol::plane::account_row row{.id = from->id,
                                           .clients = from->clients,
                                           .total_clients = from->total_clients,
                                           .subscriptions = from->subscriptions,
                                           .traffic = record_of(from->traffic),
                                           .route_traffic = record_of(from->route_traffic),
                                           .slow_consumers = from->slow_consumers,
                                           .open_responses = from->open_responses,
                                           .leaf_nodes = from->leaf_nodes,
                                           .leaf_traffic = record_of(from->leaf_traffic),
                                           .gateway_traffic = record_of(from->gateway_traffic)};
    protocol::plane::write_locked(
        share_.accounts + accounts_written_++ * protocol::plane::account_row_stride, &row,
        sizeof row);
  }
  if (accounts_left_ == 0) store(offsetof(worker_record, account_rows), accounts_written_);
}

void status_writer::count_cache(const worker& self) noexcept {
  if (!self.broker.walk_some(cache_walk_, cache_slots_per_step)) return;
  cache_ = false;
  store(offsetof(worker_record, cache_results), cache_walk_.results);
  store(offsetof(worker_record, cache_fan_out), cache_walk_.fan_out);
  store(offsetof(worker_record, cache_fan_out_max), cache_walk_.widest);
}

void status_writer::store(std::size_t offset, std::uint64_t value) noexcept {
  protocol::plane::store_word(share_.record + offset, value);
}

void status_writer::write_heartbeat(worker& self, instant now) noexcept {
  store(offsetof(worker_record, busy_ns), static_cast<std::uint64_t>(self.load.busy().count()));
  store(offsetof(worker_record, busy_loops), self.load.loops());
  store(offsetof(worker_record, loop_ns_max),
        static_cast<std::uint64_t>(self.load.loop_max().count()));
  store(offsetof(worker_record, listing_ns),
        static_cast<std::uint64_t>(self.load.listing().count()));
  store(offsetof(worker_record, listing_ns_max),
        static_cast<std::uint64_t>(self.load.listing_max().count()));
  if (self.port) {
    const ring_reading received = self.port->queue.read_receive_ring();
    const std::uint64_t unsent = self.port->limit ? self.port->limit->take_peak_bytes() : 0;
    const auto recent = rings_.add({received.peak_frames, unsent, received.dropped_frames}, now);
    store(offsetof(worker_record, receive_ring_frames), recent.receive_frames);
    store(offsetof(worker_record, send_ring_bytes), recent.send_bytes);
    store(offsetof(worker_record, recent_ring_drops), recent.dropped_frames);
  }
  // wirebird-control reads this histogram every second, without asking for a refresh.
  write_histogram(share_.latency, self.load.latency());
  store(offsetof(worker_record, arena_limit), self.memory.limit_bytes());
  store(offsetof(worker_record, heartbeat_ns), static_cast<std::uint64_t>(nanoseconds(now)));
}

bool status_writer::step(worker& self, instant now) noexcept {
  if (now - heartbeat_at_ >= heartbeat_interval) {
    heartbeat_at_ = now;
    write_heartbeat(self, now);
  }
  calls_seen_ = calls_.load(std::memory_order_acquire);
  const bool is_listing = list_.step(self.broker);
  has_work_ = refresh_some(self, now) || is_listing;
  return has_work_;
}

bool status_writer::refresh_some(worker& self, instant now) noexcept {
  if (at_work_on_ == 0) {
    const std::uint64_t asked = asked_.load(std::memory_order_acquire);
    if (asked == done_) return false;
    begin(self, asked, now);
  }
  lookups.begin(self.broker);  // also during a long list that control has stopped waiting for
  if (lookups.step(self.broker)) return true;
  if (ids_left_ > 0)
    choose_first_rows(self);
  else if (!first_ids_.empty())
    copy_first_rows(self);
  else if (places_left_ > 0)
    copy_rows(self);
  else if (leaves_left_ > 0)
    copy_leaves(self);
  else if (cache_)
    count_cache(self);
  else if (network_.is_listing())
    network_.continue_list(*self.port, now);
  if (accounts_left_ > 0) copy_accounts(self);
  if (first_ids_.empty() && ids_left_ == 0 && places_left_ == 0 && leaves_left_ == 0 &&
      accounts_left_ == 0 && !cache_ && !network_.is_listing())
    finish(self, now);
  return asked_.load(std::memory_order_relaxed) != done_;
}

/// All routes and gateways in one step: there are no more than servers.
void status_writer::copy_routes(const worker& self) noexcept {
  std::size_t written = 0;
  for (const broker::route_summary& each : self.broker.route_summaries())
    if (written < share_.route_count) write_row(share_.routes, written++, row_of(each));
  store(offsetof(worker_record, route_rows), written);
}

void status_writer::finish(worker& self, instant now) noexcept {
  std::size_t index = 0;
  for_each_counter(self, [&](std::string_view, std::string_view, std::uint64_t value) {
    if (index < share_.counter_count)
      protocol::plane::store_word(share_.counters + 8 * index++, value);
  });
  if (rows_) {
    store(offsetof(worker_record, connection_rows), rows_written_);
    store(offsetof(worker_record, rows_missing), rows_missing_);
    store(offsetof(worker_record, rows_omitted), rows_omitted_);
    store(offsetof(worker_record, tokens_missing), tokens_missing_);
  }
  copy_routes(self);
  if (self.port) network_.write_device(*self.port);
  if (paths_) store(offsetof(worker_record, facts_refresh), at_work_on_);
  write_heartbeat(self, now);
  write_histogram(share_.loops, self.load.loop());
  write_histogram(share_.listing_steps, self.load.listing_steps());
  store(offsetof(worker_record, clients_plus_one), self.broker.open_sessions() + 1);
  store(offsetof(worker_record, leaf_nodes), self.broker.leaf_nodes());
  store(offsetof(worker_record, leaf_subscriptions), self.broker.leaf_subscriptions());
  const broker::refusing_links refusing = self.broker.links_with_refused_interest();
  store(offsetof(worker_record, refusing_routes), refusing.routes);
  store(offsetof(worker_record, refusing_gateways), refusing.gateways);
  store(offsetof(worker_record, refusing_leaves), refusing.leaves);
  store(offsetof(worker_record, refusing_engine_links), refusing.engine);
  const std::size_t unread = self.port ? self.port->tcp.input_bytes() : 0;
  store(offsetof(worker_record, arena_used), self.memory.used_bytes() + unread);
  if (self.port) store(offsetof(worker_record, frames_free), self.port->queue.frames().available());
  store(offsetof(worker_record, subscriptions), self.broker.subscriptions());
  rusage thread{};
  getrusage(RUSAGE_THREAD, &thread);
  store(offsetof(worker_record, page_faults),
        static_cast<std::uint64_t>(thread.ru_minflt + thread.ru_majflt));
  store(offsetof(worker_record, preemptions), static_cast<std::uint64_t>(thread.ru_nivcsw));
  done_ = at_work_on_;
  at_work_on_ = 0;
  store(offsetof(worker_record, refresh_done), done_);  // last: it says that the values are new
}

void status_writer::on_closed(const broker::session_summary& summary, broker::close_reason reason,
                              instant now) noexcept {
  const connection_row row = row_of(summary, &reason, now);
  const std::uint64_t number = share_.closed->add(row);
  share_.tokens.add_closed(summary.id, details_of(summary, row), number, share_.closed->capacity());
}

std::string counter_names(const worker& self) {
  std::string names;
  for_each_counter(self, [&](std::string_view room, std::string_view name, std::uint64_t) {
    names.append(room).append(".").append(name).append("\n");
  });
  return names;
}

}  // namespace wirebird::worker
