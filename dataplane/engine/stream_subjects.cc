#include "dataplane/engine/stream_subjects.hh"

#include "protocol/json_reader.hh"
#include "protocol/subject.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <array>
#include <cstddef>

namespace wirebird::engine {

namespace {

/// Bounds the time that one update may take on the worker's thread.
constexpr std::size_t subject_comparisons_max = std::size_t{16} * 1024;

/// The reader accepts a list of texts only if it is absent, null or empty, because a source is an
/// object.
bool has_sources(std::string_view config) {
  std::vector<std::string> none;
  const std::array<protocol::json_member, 1> members{{{"sources", &none}}};
  return !protocol::read_json_object(config, members);
}

}  // namespace

std::optional<std::vector<std::string>> subjects_of_stream(std::string_view config) {
  std::string name;
  std::vector<std::string> subjects;
  const std::array<protocol::json_member, 2> members{{{"name", &name}, {"subjects", &subjects}}};
  if (!protocol::read_json_object(config, members)) return std::nullopt;
  if (subjects.empty() && !has_sources(config)) subjects.push_back(name);
  if (!std::ranges::all_of(subjects, protocol::is_valid_subscription)) return std::nullopt;
  return subjects;
}

bool keeps_subjects(std::string_view config, std::string_view info) {
  std::vector<std::string> before;
  const std::array<protocol::json_member, 1> settings{{{"subjects", &before}}};
  const protocol::json_members present{settings};
  const std::array<protocol::json_member, 1> members{{{"config", &present}}};
  std::optional<std::vector<std::string>> after = subjects_of_stream(config);
  if (!after) return true;
  if (!protocol::read_json_object(info, members)) return false;
  std::ranges::sort(*after);
  std::erase_if(before, [&after](const std::string& each) {
    return std::ranges::binary_search(*after, each);
  });
  if (before.size() * after->size() > subject_comparisons_max) return false;
  return std::ranges::all_of(before, [&after](const std::string& old) {
    const auto covers = [&old](const std::string& wide) { return protocol::includes(wide, old); };
    return protocol::is_valid_subscription(old) && std::ranges::any_of(*after, covers);
  });
}

}  // namespace wirebird::engine
