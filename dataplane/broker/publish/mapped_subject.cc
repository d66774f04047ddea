#include "dataplane/broker/publish/mapped_subject.hh"

#include "dataplane/broker/broker_state.hh"

#include <cstddef>

namespace wirebird::broker {

namespace {

std::string_view apply_destination(broker_state& shared, const protocol::subject_transform* chosen,
                                   std::string_view subject) noexcept {
  if (chosen == nullptr) return {};
  const std::string_view mapped =
      chosen->apply(subject, shared.subject_buffer, shared.choices.next());
  if (mapped.empty()) shared.counts.import_messages_lost.add();
  return mapped;
}

}  // namespace

std::string_view map_message(broker_state& shared, const protocol::subject_mapping& mapping,
                             std::string_view subject) noexcept {
  return apply_destination(shared, mapping.choose(shared.names.cluster, shared.choices.next()),
                           subject);
}

std::string_view map_run(broker_state& shared, const protocol::subject_mapping& mapping,
                         protocol::publish_run& run, std::uint64_t publisher_id,
                         std::uint64_t first_number) noexcept {
  // Each message has a draw of its own that stays the same wherever the run is cut. Drawing again
  // for the first message of the rest would favor the destination of the part before it.
  const auto choose = [&](std::size_t index) {
    const std::uint64_t number = first_number + index;
    const std::string_view bytes(reinterpret_cast<const char*>(&number), sizeof number);
    return mapping.choose(shared.names.cluster,
                          mapping.is_random() ? shared.interest.hash()(bytes, publisher_id) : 0);
  };
  const protocol::subject_transform* const chosen = choose(0);
  if (mapping.is_random()) {
    std::size_t count = 1;
    while (chosen != nullptr && !chosen->is_random() && count < run.size() &&
           choose(count) == chosen)
      ++count;
    run.keep(count);
  }
  return apply_destination(shared, chosen, run.subject());
}

}  // namespace wirebird::broker
