#include "control/daemon/plane/subscription_lister.hh"

#include <algorithm>
#include <utility>

namespace wirebird::control {

void subscription_lister::list(list_request wanted, bool must_be_new, callback done) {
  sweep();
  if (const auto same = std::ranges::find(resting_, wanted, &resting_list::request);
      same != resting_.end() && !must_be_new)
    return done(same->list);
  if (!memory_.has_list_pieces())
    return done(
        std::unexpected("wirebird is older than wirebird-control, and lists subscriptions again "
                        "after its restart"));
  request_ = std::move(wanted);
  done_ = std::move(done);
  steps_ = 0;
  may_need_page_ = request_.order == list_order::any;
  protocol::plane::list_window window;
  if (may_need_page_) window.take = request_.limit == 0 ? 0 : short_list;
  begin_walk(window_list(memory_.workers(), window), request_.offset, request_.limit);
}

bool subscription_lister::has_room(std::uint64_t bytes) {
  const std::uint64_t allowed = allowance_();
  while (*held_bytes_ + bytes > allowed && !resting_.empty()) resting_.pop_front();
  return *held_bytes_ + bytes <= allowed;
}

void subscription_lister::begin_walk(const window_list& windows, std::uint64_t offset,
                                     std::uint64_t limit) {
  list_ = std::make_shared<subscription_list>(held_bytes_, request_.order, offset, limit);
  partial_entries_.assign(windows.size(), {});
  ask(protocol::plane::list_subscriptions::first(0, request_.filter, windows));
}

void subscription_lister::ask(protocol::plane::list_subscriptions message) {
  message.number = number_ = refresher::number_after(number_);
  give_up_at_ = clock::now() + refresher::patience;
  link_.post(protocol::plane::encode(message));
  look();
}

void subscription_lister::look() {
  std::vector<protocol::plane::piece_head> heads;
  for (std::size_t i = 0; i < partial_entries_.size(); ++i)
    if (const auto head = memory_.piece_head(i, number_)) heads.push_back(*head);
  if (heads.size() < partial_entries_.size()) {
    if (clock::now() >= give_up_at_) return finish(std::unexpected(late_list_error));
    poll_.expires_after(refresher::look_every);
    poll_.async_wait([this](boost::system::error_code error) {
      if (!error) look();
    });
    return;
  }
  for (std::size_t i = 0; i < heads.size() && list_ != nullptr; ++i) {
    std::string& pieces = partial_entries_[i].append(memory_.piece(i, heads[i].bytes));
    pieces.erase(0, list_->add(pieces));
  }
  if (list_ != nullptr && !has_room(0)) {
    if (!may_need_page_) return finish(std::unexpected(memory_error));
    list_.reset();  // the walk goes on counting, because the page alone may fit
  }
  if (std::ranges::all_of(heads, &protocol::plane::piece_head::is_last))
    on_walk_over(heads);
  else
    ask({});
}

void subscription_lister::on_walk_over(const std::vector<protocol::plane::piece_head>& heads) {
  // The pages of a long list follow the order of the workers.
  window_list windows;
  std::uint64_t total = 0, skip = request_.offset, take = request_.limit, steps = 0;
  for (const protocol::plane::piece_head& each : heads) {
    const std::uint64_t skipped = std::min(skip, each.accepted);
    windows.push_back({skipped, std::min(take, each.accepted - skipped), 0});
    skip -= skipped;
    take -= windows.back().take;
    total += each.accepted;
    steps = std::max(steps, each.steps);
  }
  steps_ += steps;
  if (std::exchange(may_need_page_, false) &&
      (list_ == nullptr || total > short_list || request_.limit == 0)) {
    if (take == request_.limit) {  // the page is empty
      list_ = std::make_shared<subscription_list>(held_bytes_);
      list_->set_total(total);
    } else {
      page_total_ = total;
      // Subscriptions that are made meanwhile must not displace others from a page with room.
      for (protocol::plane::list_window& each : windows)
        if (each.take > 0) each.take += take;
      return begin_walk(windows, 0, request_.limit);
    }
  } else {
    list_->set_total(page_total_);
  }
  constexpr std::chrono::microseconds step_time{4};
  constexpr std::size_t resting_max = 8;
  std::erase_if(resting_, [this](const resting_list& one) { return one.request == request_; });
  if (resting_.size() == resting_max) resting_.pop_front();
  resting_.push_back({request_, list_, {}});
  resting_.back().rest.begin(clock::now(), steps_, static_cast<std::int64_t>(steps_) * step_time);
  sweep();
  finish(list_);
}

void subscription_lister::finish(list_result made) {
  list_.reset();
  partial_entries_.clear();
  page_total_ = 0;
  std::exchange(done_, nullptr)(std::move(made));
}

/// Frees the lists whose rest is over.
void subscription_lister::sweep() {
  const clock::time_point now = clock::now();
  std::erase_if(resting_, [now](const resting_list& one) { return one.rest.is_over(now); });
  if (resting_.empty()) return;
  sweep_.expires_after(std::chrono::seconds(1));
  sweep_.async_wait([this](boost::system::error_code error) {
    if (!error) sweep();
  });
}

}  // namespace wirebird::control
