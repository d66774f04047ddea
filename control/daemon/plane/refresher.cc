#include "control/daemon/plane/refresher.hh"

#include <algorithm>
#include <utility>

namespace wirebird::control {

namespace {

/// returns: the field `wanted` of the message.
std::uint64_t bits_of(const rows_wanted& wanted) noexcept {
  namespace plane = protocol::plane;
  return (wanted.paths ? plane::wanted_paths : 0) | (wanted.open ? 0 : plane::wanted_no_rows) |
         (wanted.cache ? plane::wanted_cache : 0) | (wanted.accounts ? plane::wanted_accounts : 0) |
         (wanted.network_lists ? plane::wanted_network : 0) |
         (wanted.open && wanted.only_first ? plane::wanted_first_rows : 0);
}

}  // namespace

void refresher::refresh(const rows_wanted& wanted, callback done) {
  waiting_.emplace_back(wanted, std::move(done));
  if (served_.empty()) start();
}

bool refresher::is_done() const noexcept {
  for (std::size_t i = 0; i < memory_.workers(); ++i)
    if (memory_.worker(i).refresh_done != number_) return false;
  return true;
}

bool refresher::has_looked_up() const noexcept {
  for (std::size_t i = 0; i < memory_.workers(); ++i)
    if (memory_.worker(i).lookup_done != number_) return false;
  return true;
}

rows_wanted refresher::without_those_at_rest(rows_wanted wanted) const noexcept {
  if (wanted.all_new) return wanted;
  if (rows_.is_over(clock::now())) return wanted;
  if ((paths_are_there_ || !wanted.paths) && (all_are_there_ || !wanted.needs_all_clients()))
    wanted.open = wanted.paths = false;
  else  // the new list has the paths too, or else two kinds of requests could prevent any rest
    wanted.paths = wanted.paths || paths_are_there_;
  return wanted;
}

void refresher::start() {
  using message = protocol::plane::refresh;
  rows_wanted all;
  keys_.clear();
  // What exceeds one message waits for the next refresh.
  for (; !waiting_.empty() && served_.size() < message::lookups_max &&
         all.account_keys.size() < message::accounts_max * message::key_bytes;
       waiting_.pop_front()) {
    auto& [wanted, done] = waiting_.front();
    if (wanted.lookup) {
      keys_.push_back(*wanted.lookup);
      wanted.open = wanted.paths = false;
    }
    all |= wanted;
    served_.push_back(std::move(done));
  }
  at_work_on_ = without_those_at_rest(std::move(all));
  // A stalled worker shortens its list even after this refresh has been given up.
  if (at_work_on_.open && at_work_on_.only_first) all_are_there_ = false;
  give_up_at_ = clock::now() + patience;
  number_ = number_after(number_);
  spent_ns_.clear();
  for (std::size_t i = 0; i < memory_.workers(); ++i)
    spent_ns_.push_back(memory_.worker(i).listing_ns);
  std::ranges::sort(keys_);
  const std::string_view key_bytes(reinterpret_cast<const char*>(keys_.data()),
                                   keys().size_bytes());
  link_.post(encode(message{.number = number_,
                            .wanted = bits_of(at_work_on_),
                            .accounts = at_work_on_.account_keys,
                            .lookups = key_bytes}));
  look();
}

/// Long lists rest from now on.
void refresher::finish() {
  std::uint64_t rows = 0;
  std::uint64_t cost_ns = 0;
  for (std::size_t i = 0; i < memory_.workers(); ++i) {
    const auto record = memory_.worker(i);
    rows = std::max(rows, record.connection_rows);
    cost_ns = std::max(cost_ns, record.listing_ns - std::min(record.listing_ns, spent_ns_[i]));
  }
  const auto now = clock::now();
  const std::chrono::nanoseconds cost(cost_ns);
  if (at_work_on_.open) {
    rows_.begin(now, rows, cost);
    paths_are_there_ = at_work_on_.paths;
    all_are_there_ = !at_work_on_.only_first;
  }
}

void refresher::look() {
  const bool done = is_done();
  if (done || clock::now() >= give_up_at_) {
    if (done) finish();
    batch together;
    // The next refresh overwrites the rows, so it begins only after the last callback.
    for (const callback& each : served_) each(together);
    served_.clear();
    if (!waiting_.empty()) start();
    return;
  }
  timer_.expires_after(look_every);
  timer_.async_wait([this](boost::system::error_code error) {
    if (!error) look();
  });
}

}  // namespace wirebird::control
