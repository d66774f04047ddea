#include "dataplane/engine/deleted_subjects.hh"

#include "dataplane/base/check.hh"
#include "dataplane/engine/stream_subjects.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>

namespace wirebird::engine {

deleted_subjects::~deleted_subjects() {
  WIREBIRD_ASSERT(deletions_ == 0);
}

deleted_subjects::open_call deleted_subjects::begin_deletion() noexcept {
  ++deletions_;
  return open_call(&deletions_);
}

void deleted_subjects::on_withdrawn(std::string_view subject, std::uint64_t position) {
  // The subjects below `$JS.` are those of consumers, sources and direct gets.
  if (deletions_ == 0 || subject.starts_with("$JS.")) return;
  WIREBIRD_ASSERT(entries_.empty() || entries_.back().position <= position);
  if (entries_.size() < subjects_max)
    entries_.push_back({std::string(subject), position});
  else
    entries_.back() = {">", position};
}

void deleted_subjects::on_confirmed(std::uint64_t position) {
  entries_.erase(entries_.begin(),
                 std::ranges::upper_bound(entries_, position, {}, &entry::position));
  if (entries_.empty()) clear();
}

std::uint64_t deleted_subjects::position_before(std::string_view config) const {
  if (entries_.empty()) return 0;
  const auto subjects = subjects_of_stream(config);
  if (!subjects) return 0;
  if (subjects->size() * entries_.size() > comparisons_max) return entries_.back().position;
  const auto latest = std::find_if(entries_.rbegin(), entries_.rend(), [&](const entry& deleted) {
    return std::ranges::any_of(*subjects, [&deleted](const std::string& wanted) {
      return protocol::overlap(wanted, deleted.subject);
    });
  });
  return latest == entries_.rend() ? 0 : latest->position;
}

}  // namespace wirebird::engine
