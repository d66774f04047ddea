#include "control/server/ocsp/staples.hh"

#include "control/server/ocsp/stored_file.hh"
#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <chrono>

namespace wirebird::agent::ocsp {

namespace {

constexpr duration staple_timeout = std::chrono::seconds(30);
constexpr duration staple_clock_skew = std::chrono::seconds(30);
constexpr duration renewal_pause_min = std::chrono::seconds(1);
constexpr duration renewal_pause_max = std::chrono::hours(24);
constexpr duration renewal_retry_max = std::chrono::minutes(2);
/// A staple without nextUpdate does not expire here. Other servers accept it for an hour.
constexpr duration endless_lifetime = duration::max();
constexpr duration endless_renewal_pause = std::chrono::minutes(30);

result<response> if_current(result<response> got) {
  if (!got || (got->seconds_left(endless_lifetime) > 0 &&
               got->is_current(endless_lifetime, staple_clock_skew)))
    return got;
  return std::unexpected("the response has expired or is not valid yet");
}

duration renewal_pause_of(const response& latest) {
  using seconds = std::chrono::duration<double>;
  if (!latest.next_update) return endless_renewal_pause;
  return std::chrono::round<duration>(std::clamp<seconds>(
      seconds(latest.seconds_left(endless_lifetime) / 2), renewal_pause_min, renewal_pause_max));
}

}  // namespace

result<response> staple::current() const {
  const std::lock_guard guard(mutex_);
  return if_current(latest_);
}

void staple::update(const result<response>& got) {
  const std::lock_guard guard(mutex_);
  if (!latest_ || (got && got->this_update >= latest_->this_update)) latest_ = got;
  if (latest_ && latest_->says == status::good) was_ever_good_ = true;
  is_pending_ = false;
  is_pending_.notify_all();
}

void staple_renewer::use(const std::vector<staple_plan>& plans) {
  jobs_.clear();
  for (const staple_plan& each : plans) {
    if (each.target->is_pending() && !each.stored_at.empty()) {
      const result<std::string> file = read_stored_file(each.stored_at, response_bytes_max);
      const result<response> stored = if_current(each.asked.verify(file.value_or("")));
      if (stored && stored->says == status::good) each.target->update(stored);
    }
    renew(jobs_.emplace_back(std::make_shared<job>(job{each})));
  }
}

void staple_renewer::renew(const std::shared_ptr<job>& one) {
  one->due = never;
  client_.ask(one->plan.asked, one->plan.urls, staple_timeout,
              [this, one](const responder_client::outcome& got) {
                const result<response> checked = if_current(got.verified);
                one->plan.target->update(checked);
                if (std::ranges::count(jobs_, one) > 0) on_result(*one, checked);
              });
}

void staple_renewer::on_result(job& one, const result<response>& got) {
  const staple_plan& plan = one.plan;
  const result<response> latest = got ? plan.target->current() : got;
  const bool is_good = latest && latest->says == status::good;
  one.retry_pause =
      is_good ? duration() : std::clamp(2 * one.retry_pause, renewal_pause_min, renewal_retry_max);
  const duration pause = is_good ? renewal_pause_of(*latest) : one.retry_pause;
  one.due = worker::read_clock() + pause;
  const std::string about = " for certificate '" + plan.cert_file + "': ";
  const std::string again =
      ", checking again in " + std::to_string(pause / std::chrono::seconds(1)) + "s";
  if (!latest)
    return out_.lines.push_back(
        {log_level::error, "Bad OCSP status update" + about + latest.error() + again});
  if (!plan.stored_at.empty())
    if (const result<> written = write_stored_file(plan.stored_at, latest->der); !written)
      out_.lines.push_back(
          {log_level::warning, "Cannot store the OCSP staple: " + written.error()});
  const std::string text = "Received OCSP status" + about + status_name(latest->says);
  // A reload with a bad certificate does not end a running server.
  if (!is_good && plan.must_be_good && plan.target->was_ever_good())
    out_.lines.push_back({log_level::fatal, text});
  else
    out_.lines.push_back({is_good ? log_level::info : log_level::error, text + again});
}

instant staple_renewer::run(instant now) {
  instant next = never;
  for (const std::shared_ptr<job>& each : jobs_) {
    if (now >= each->due) renew(each);
    next = std::min(next, each->due);
  }
  return next;
}

}  // namespace wirebird::agent::ocsp
