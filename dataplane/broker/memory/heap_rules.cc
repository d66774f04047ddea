#include "dataplane/broker/memory/heap_rules.hh"

#include "dataplane/broker/subjects/shared_interest.hh"
#include "dataplane/broker/subjects/subject_bytes.hh"

#include <algorithm>

namespace wirebird::broker {

interest_copies interest_copies::of(const options& rules, std::size_t workers) noexcept {
  // Each worker with a link has a copy of shared interest, and only leaf nodes are numerous.
  constexpr std::uint8_t usual_copies_max = 8;
  const auto all = static_cast<std::uint8_t>(workers);
  return {all, rules.leaf != nullptr ? all : std::min(all, usual_copies_max)};
}

std::size_t subscription_bytes(std::string_view subject, std::string_view queue,
                               std::string_view sid, interest_copies copies) noexcept {
  const bool has_fewer =
      copies.shared < copies.replicated && queue.empty() && shared_interest::covers(subject);
  return indexed_bytes<subscription>(sid.size()) +
         subject_bytes(subject, queue) * (has_fewer ? copies.shared : copies.replicated);
}

}  // namespace wirebird::broker
