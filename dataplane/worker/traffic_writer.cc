#include "dataplane/worker/traffic_writer.hh"

#include "dataplane/broker/broker.hh"
#include "dataplane/broker/insight/client_ranking.hh"
#include "dataplane/broker/insight/loss_watch.hh"
#include "dataplane/broker/insight/subject_sketch.hh"
#include "protocol/plane/response_layout.hh"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

namespace wirebird::worker {

namespace {

using broker::per_second;
using broker::subject_sketch;
using protocol::plane::traffic_record;

static_assert(3 * subject_sketch::slots == protocol::plane::subject_rows);

template <typename Row>
void write_traffic_row(std::uint8_t* rows, std::size_t index, const Row& row) noexcept {
  protocol::plane::write_locked(rows + index * protocol::plane::stride_of<Row>, &row, sizeof row);
}

std::size_t second_of(instant time) noexcept {
  return static_cast<std::size_t>(time.time_since_epoch() / std::chrono::seconds(1));
}

traffic_record rates_of(const traffic_record& counts, duration window) noexcept {
  return {per_second(counts.in_msgs, window), per_second(counts.in_bytes, window),
          per_second(counts.out_msgs, window), per_second(counts.out_bytes, window)};
}

}  // namespace

void traffic_writer::step(broker::broker& from, duration busy, instant now) noexcept {
  // Windows end at whole seconds, so that those of all workers match. One that began late is joined
  // to the next, because a short window would exaggerate a burst.
  constexpr duration window_min = std::chrono::milliseconds(500);
  if (began_ == never) began_ = now;
  if (phase_ == phase::counting) {
    if (second_of(now) == second_of(began_) || now - began_ < window_min) return;
    end_window(from, busy, now);
    phase_ = phase::clients;
  }
  if (phase_ == phase::clients) {
    if (!from.rank_some_clients(clients_per_step)) return;
    write_clients(from);
    write_lossy_clients(from);
    phase_ = phase::responses;
    next_response_ = 0;
  }
  if (phase_ == phase::responses) {
    if (!write_responses(from, now)) return;
    phase_ = phase::subjects;
    next_subject_ = 0;
  }
  if (!write_subjects(from)) return;
  write_traffic_row(share_.history, second_of(began_) % protocol::plane::history_rows, summary_);
  phase_ = phase::counting;
}

void traffic_writer::end_window(broker::broker& from, duration busy, instant now) noexcept {
  window_ = now - began_;
  summary_.begin_ns = std::exchange(began_, now).time_since_epoch().count();
  summary_.end_ns = now.time_since_epoch().count();
  const std::uint64_t unmatched = from.counts().no_subscriber_msgs.value();
  summary_.unmatched_per_second =
      per_second(unmatched - std::exchange(unmatched_before_, unmatched), window_);
  const duration worked = busy - std::exchange(busy_before_, busy);
  summary_.busy_ns_per_second = per_second(static_cast<std::uint64_t>(worked.count()), window_);
  summary_.clients = from.open_sessions();
  summary_.subscriptions = from.subscriptions();
  from.end_traffic_window();
}

void traffic_writer::set_means(protocol::plane::busy_client_row& row) const noexcept {
  constexpr float windows = 10;
  row.mean_in_msgs = static_cast<float>(row.rates.in_msgs);
  row.mean_out_msgs = static_cast<float>(row.rates.out_msgs);
  const auto known = std::span(means_).first(client_rows_);
  const auto before = std::ranges::find(known, row.cid, &client_means::cid);
  if (before == known.end()) return;
  row.mean_in_msgs = before->in_msgs + (row.mean_in_msgs - before->in_msgs) / windows;
  row.mean_out_msgs = before->out_msgs + (row.mean_out_msgs - before->out_msgs) / windows;
}

void traffic_writer::write_clients(broker::broker& from) noexcept {
  broker::client_ranking& ranking = from.traffic().clients;
  decltype(means_) means{};
  std::size_t written = 0;
  for (std::size_t list = 0; list < broker::client_ranking::lists; ++list)
    for (protocol::plane::busy_client_row row : ranking.rows(list)) {
      row.rates = rates_of(row.rates, window_);
      set_means(row);
      means[written] = {row.cid, row.mean_in_msgs, row.mean_out_msgs};
      write_traffic_row(share_.clients, written++, row);
    }
  means_ = means;
  for (std::size_t i = written; i < client_rows_; ++i)
    write_traffic_row(share_.clients, i, protocol::plane::busy_client_row{});
  client_rows_ = written;
  summary_.rates = rates_of(ranking.total(), window_);
  ranking.clear();
}

void traffic_writer::write_lossy_clients(broker::broker& from) noexcept {
  broker::loss_watch& losses = from.traffic().losses;
  losses.end_window();
  if (share_.lossy_clients == nullptr) return;
  std::size_t written = 0;
  for (std::size_t place = 0; place < broker::loss_watch::places; ++place)
    if (const auto* const row = losses.lossy_at(place))
      write_traffic_row(share_.lossy_clients, written++, *row);
  for (std::size_t i = written; i < lossy_rows_; ++i)
    write_traffic_row(share_.lossy_clients, i, protocol::plane::lossy_client_row{});
  lossy_rows_ = written;
}

bool traffic_writer::write_responses(broker::broker& from, instant now) noexcept {
  if (!from.expire_some_requests(requests_per_step, now)) return false;
  const std::size_t end = std::min(next_response_ + responses_per_step, from.response_places());
  for (; next_response_ < end; ++next_response_)
    if (const auto* const row = from.end_response_window(next_response_, now))
      write_traffic_row(share_.responses, next_response_, *row);
  if (end < from.response_places()) return false;
  protocol::plane::store_word(
      share_.record + offsetof(protocol::plane::worker_record, response_rows), end);
  return true;
}

bool traffic_writer::write_subjects(broker::broker& from) noexcept {
  const broker::traffic_tables counted = from.traffic();
  const std::array sketches{&counted.busiest, &counted.unmatched, &counted.refused};
  for (std::size_t written = 0; next_subject_ < protocol::plane::subject_rows; ++next_subject_) {
    if (written == subjects_per_step) return false;
    subject_sketch& sketch = *sketches[next_subject_ / subject_sketch::slots];
    if (const auto* const row = sketch.end_window(next_subject_ % subject_sketch::slots, window_)) {
      write_traffic_row(share_.subjects, next_subject_, *row);
      ++written;
    }
  }
  return true;
}

}  // namespace wirebird::worker
