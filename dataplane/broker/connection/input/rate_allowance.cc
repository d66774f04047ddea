#include "dataplane/broker/connection/input/rate_allowance.hh"

#include "dataplane/auth/flow_rules.hh"

#include <utility>

namespace wirebird::broker {

std::shared_ptr<rate_allowance> rate_allowance::of(const std::shared_ptr<auth::rate_bucket>& bucket,
                                                   table& all) {
  if (bucket == nullptr) return nullptr;
  std::weak_ptr<rate_allowance>& entry = all[bucket.get()];
  std::shared_ptr<rate_allowance> allowance = entry.lock();
  if (allowance == nullptr) entry = allowance = std::make_shared<rate_allowance>(bucket, all);
  return allowance;
}

rate_allowance::rate_allowance(std::shared_ptr<auth::rate_bucket> bucket, table& all) noexcept
    : bucket_(std::move(bucket)), table_(all), per_second_(bucket_->per_second()) {}

rate_allowance::~rate_allowance() {
  if (prepaid_ > duration::zero()) bucket_->give_back(prepaid_);
  table_.erase(bucket_.get());
}

instant rate_allowance::used_until(instant now) const noexcept {
  return prepaid_ > duration::zero() && now < trusted_until_ ? now : bucket_->used_until();
}

void rate_allowance::take(std::uint64_t amount, instant now) noexcept {
  constexpr std::uint64_t ns_per_second = 1'000'000'000;
  const duration cost(static_cast<duration::rep>(amount * ns_per_second / per_second_));
  if (cost < prepaid_) {
    prepaid_ -= cost;
    return;
  }
  const duration owed = cost - prepaid_;
  // A portion admits the next message without a look at the bucket, so it must be able to pay for
  // such a message.
  const bool takes_portion = cost < portion && bucket_->used_until() <= now - owed - portion;
  prepaid_ = takes_portion ? portion : duration::zero();
  trusted_until_ = now + trust_time;
  bucket_->take(owed + prepaid_, now);
}

}  // namespace wirebird::broker
