#include "control/keeper/commit/store_place.hh"

#include "protocol/commit_messages.hh"

#include <algorithm>
#include <cstddef>

namespace wirebird::agent {

namespace {

constexpr std::string_view streams_level = "/streams/";
constexpr std::string_view groups_level = "/_js_/";

std::string_view first_component(std::string_view path) noexcept {
  return path.substr(0, path.find('/'));
}

/// Moves the first component of `inside` to the top.
void descend(store_place& place) noexcept {
  const std::size_t size = first_component(place.inside).size();
  place.top = {place.top.data(), place.inside.data() + size};
  place.inside.remove_prefix(std::min(size + 1, place.inside.size()));
}

}  // namespace

store_place place_in_store(std::string_view path) noexcept {
  // The name of an account may contain slashes.
  const std::size_t streams = path.find(streams_level);
  const std::size_t groups = path.find(groups_level);
  if (streams == path.npos && groups == path.npos) {
    const bool is_for_restore = path.starts_with('.') || path.ends_with("/snapshots");
    return {is_for_restore ? store_part::none : store_part::structure};
  }
  const bool is_stream = streams < groups;
  const std::string_view rest =
      path.substr(is_stream ? streams + streams_level.size() : groups + groups_level.size());
  store_place place{.name = first_component(rest), .top = path, .inside = rest};
  descend(place);
  const std::string_view below = first_component(place.inside);
  // A deleted stream gets a leading dot, and a purge uses `__msgs__` and `__new_msgs__`.
  if (place.name.starts_with('.') || below.starts_with("__") || below == "batches") return {};
  if (is_stream) {
    place.account = path.substr(0, streams);
    place.part = below == "obs" ? store_part::consumers : store_part::stream;
    if (below == "obs") descend(place);
  } else if (place.name == "_meta_") {
    place.part = store_part::metadata;
  } else if (protocol::is_group_of_file_stream(place.name)) {
    place.part = store_part::log;
  }
  return place;
}

bool is_unawaited_file(std::string_view name) noexcept {
  return name.starts_with("o.dat") || (name.starts_with("meta.") && name.ends_with(".tmp"));
}

std::string_view directory_of(std::string_view path) noexcept {
  const std::size_t slash = path.rfind('/');
  return path.substr(0, slash == path.npos ? 0 : slash);
}

std::string_view file_name_of(std::string_view path) noexcept {
  return path.substr(path.rfind('/') + 1);
}

}  // namespace wirebird::agent
