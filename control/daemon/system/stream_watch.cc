#include "control/daemon/system/stream_watch.hh"

#include <algorithm>
#include <utility>

#include <boost/asio/post.hpp>

namespace wirebird::control {

namespace {

constexpr std::chrono::seconds sample_interval{2};
constexpr std::chrono::milliseconds sample_retry_pause{250};
constexpr std::chrono::seconds totals_timeout{3};
constexpr std::chrono::seconds listing_timeout{10};
constexpr std::chrono::minutes failed_listing_pause{10};
/// Long lists are requested less often, which bounds their cost for the engine.
constexpr std::size_t listing_bytes_per_ms = 200;
/// About three times the usual size of a stream or consumer in a response.
constexpr std::uint64_t listing_bytes_per_asset = 4096;

}  // namespace

stream_watch::stream_watch(boost::asio::io_context& loop, surroundings dependencies)
    : loop_(loop), dependencies_(std::move(dependencies)), timer_(loop) {
  begin_round_after(sample_retry_pause);
}

void stream_watch::begin_round_after(clock::duration pause) {
  timer_.expires_after(pause);
  timer_.async_wait([this](boost::system::error_code error) {
    if (!error) ask_for_totals();
  });
}

void stream_watch::ask_for_totals() {
  engine_requests* const engine = dependencies_.engine();
  if (engine == nullptr) {
    latest_ = nullptr;
    answered_at_ = clock::now();
    return begin_round_after(sample_interval);
  }
  const auto asked = std::make_shared<engine_query>(engine_query{"JSZ", "", totals_timeout});
  asked->proves_silence = true;
  engine->ask(asked, [this, asked] {
    if (asked->response.empty()) return on_no_answer();
    on_totals(asked);
  });
}

void stream_watch::on_no_answer() {
  // While the engine starts, a request fails at once.
  if (clock::now() - answered_at_ >= sample_interval + totals_timeout) dependencies_.on_silence();
  begin_round_after(sample_retry_pause);
}

void stream_watch::on_totals(const std::shared_ptr<engine_query>& answered) {
  answered_at_ = clock::now();
  engine_requests* const engine = dependencies_.engine();
  if (engine == nullptr || answered_at_ < next_list_at_) return begin_round_after(sample_interval);
  const streams::sample totals = streams::read_sample(answered->response, {}, 0);
  const auto most = std::min<std::uint64_t>(streams::assets_max,
                                            dependencies_.max_pending() / listing_bytes_per_asset);
  // One failure may be the engine's. After more, the list is too large: metadata can make it so.
  if (answered_at_ - failed_at_ > failed_listing_pause) failed_listings_ = 0;
  const bool is_partial =
      failed_listings_ > 1 || totals.stream_count + totals.consumer_count > most;
  if (totals.stream_count == 0 || totals.stream_count > most || failed_listings_ > 2)
    return read(answered, is_partial);
  const auto asked = std::make_shared<engine_query>(
      engine_query{"JSZ", streams::listing_options(!is_partial), listing_timeout});
  engine->ask(asked, [this, asked, is_partial] {
    if (!asked->response.empty()) return read(asked, is_partial);
    ++failed_listings_;
    failed_at_ = clock::now();
    begin_round_after(sample_retry_pause);
  });
}

void stream_watch::read(const std::shared_ptr<engine_query>& answered, bool is_partial) {
  if (!is_partial) failed_listings_ = 0;
  next_list_at_ =
      clock::now() + std::chrono::milliseconds(answered->response.size() / listing_bytes_per_ms);
  dependencies_.run_off_loop([this, answered, is_partial, previous = latest_] {
    const auto now = std::chrono::duration_cast<std::chrono::milliseconds>(
        std::chrono::system_clock::now().time_since_epoch());
    const streams::sample none;
    const auto new_sample = std::make_shared<streams::sample>(
        streams::read_sample(answered->response, previous ? *previous : none, now.count()));
    new_sample->is_partial = is_partial;
    boost::asio::post(loop_, [this, new_sample] {
      latest_ = new_sample;
      begin_round_after(sample_interval);
    });
  });
}

}  // namespace wirebird::control
