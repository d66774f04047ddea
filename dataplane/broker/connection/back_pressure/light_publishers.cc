#include "dataplane/broker/connection/back_pressure/light_publishers.hh"

#include "dataplane/base/flow_limits.hh"

#include <algorithm>

namespace wirebird::broker {

bool light_publishers::admits(std::uint64_t publisher, std::uint64_t bytes,
                              const queue_state& queue) {
  constexpr std::size_t bucket_count = 251;

  buckets_.resize(bucket_count);
  bucket& own = buckets_[publisher % bucket_count];
  if (own.publisher != publisher || own.empty_at < queue.taken) own = {publisher, queue.taken};
  // A leaky bucket whose clock is the number of bytes that have left the queue.
  const std::uint64_t added = (own.empty_at - queue.taken) / light_fraction_of_one + bytes;
  // The cap lets a heavy publisher count as light again once one burst has drained.
  own.empty_at = queue.taken + std::min(added, 2 * queue.burst) * light_fraction_of_one;

  all_empty_at_ = std::max(all_empty_at_, queue.taken);
  const std::uint64_t used =
      std::min((all_empty_at_ - queue.taken) / light_fraction_of_all, queue.reserve);
  if (added > std::min(queue.burst, (queue.reserve - used) / reserve_fraction)) return false;
  all_empty_at_ += bytes * light_fraction_of_all;
  return true;
}

}  // namespace wirebird::broker
