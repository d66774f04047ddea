#include "control/daemon/list_queue.hh"

#include <algorithm>
#include <utility>

#include <boost/asio/post.hpp>

namespace wirebird::control {

list_queue::list_queue(surroundings with)
    : with_(std::move(with)),
      budget_(settings::parse(with_.memory.settings()).memory_budget),
      lister_(with_.loop, with_.to_wirebird, with_.memory, [this] { return allowance(); }) {}

/// Lists get what the server does not use of its budget at the moment. A server that has touched
/// all its memory still allows a sixteenth, which fits into what the budget leaves of a container.
std::uint64_t list_queue::allowance() const {
  constexpr std::uint64_t control_bytes = std::uint64_t{24} << 20U;
  const std::uint64_t used = with_.used.memory_bytes() + control_bytes;
  return std::max(budget_ - std::min(budget_, used), budget_ / 16);
}

void list_queue::submit(std::string series, page_plan plan, http_server::respond respond) {
  jobs_.push_back({std::move(series), std::move(plan), std::move(respond)});
  if (jobs_.size() == 1) start();
}

void list_queue::start() {
  with_.refreshes.refresh(jobs_.front().plan.rows, [this](batch&) {
    if (!with_.refreshes.is_done()) return fail_all();
    taken_ = with_.take_snapshot(jobs_.front().plan.rows);
    with_.threads.enqueue([this, choose = jobs_.front().plan.lists, from = taken_] {
      std::optional<list_request> wanted;
      try {
        wanted = choose(*from);
      } catch (const bad_query&) {
        wanted.reset();  // the page meets the same error, and reports it
      }
      boost::asio::post(with_.loop, [this, wanted = std::move(wanted)] { fetch(wanted); });
    });
  });
}

/// A stalled worker would make each of them wait for seconds in its turn.
void list_queue::fail_all() {
  for (job& each : std::exchange(jobs_, {})) {
    const rows_wanted rows = each.plan.rows;
    with_.refreshes.refresh(rows, [this, each = std::move(each)](batch& together) {
      with_.make_page(each.series, each.plan, together.get(each.plan.rows, with_.take_snapshot),
                      each.respond);
    });
  }
}

void list_queue::fetch(std::optional<list_request> wanted) {
  // Without subscriptions, the list needs no server that knows the message.
  if (!wanted || (!with_.memory.has_list_pieces() && taken_->subscriptions() == 0))
    return render_first(lister_.empty_list());
  const rows_wanted& rows = jobs_.front().plan.rows;
  lister_.list(std::move(*wanted), rows.all_new || rows.lookup.has_value(),
               [this](const list_result& made) { render_first(made); });
}

void list_queue::render_first(const list_result& made) {
  // Below this, a text is not worth a stream.
  constexpr std::uint64_t long_text_bytes = 1024 * 1024;
  // A message is copied for its envelope and for the broker.
  constexpr std::uint64_t copies_of_message = 4;
  job& first = jobs_.front();
  const std::uint64_t text_bytes = made ? (*made)->text_bytes() : 0;
  if (!made) {
    taken_->list_error = made.error();
  } else if (!first.plan.may_stream && !lister_.has_room(copies_of_message * text_bytes)) {
    taken_->list_error = subscription_lister::memory_error;
  } else {
    taken_->list = *made;
    taken_->streams_list = first.plan.may_stream && text_bytes > long_text_bytes;
  }
  // Without a series, the queue does not wait for the other pages of an account.
  with_.make_page("", first.plan, std::move(taken_), [this](page response) {
    const job done = std::move(jobs_.front());
    jobs_.pop_front();
    // The accounts take turns.
    std::ranges::stable_partition(jobs_, [&](const job& one) { return one.series != done.series; });
    if (!jobs_.empty()) start();
    done.respond(std::move(response));
  });
}

}  // namespace wirebird::control
