#pragma once

#include <cstdint>
#include <string_view>

namespace wirebird::agent {

enum class store_part : std::uint8_t {
  none,       ///< nothing that has to survive a power cut, such as a deleted stream
  structure,  ///< a directory that may contain streams or Raft groups
  stream,     ///< `ACCOUNT/streams/NAME`, without its consumers
  consumers,  ///< `ACCOUNT/streams/NAME/obs`
  log,        ///< `ACCOUNT/_js_/GROUP` of a replicated file stream
  metadata,   ///< `ACCOUNT/_js_/_meta_`
};

/// What a path in the engine's store belongs to. The views lie in the path.
struct store_place {
  store_part part = store_part::none;
  std::string_view account{};  ///< of a stream or its consumers
  std::string_view name{};     ///< of the stream or the Raft group
  std::string_view top{};      ///< the directory of that part
  std::string_view inside{};   ///< the rest of the path; empty for the top itself
};

/// `path`: relative to the store, which is the empty path.
[[nodiscard]] store_place place_in_store(std::string_view path) noexcept;

/// Whether no output waits for a file of this name. The barrier syncs it before it replaces
/// another.
[[nodiscard]] bool is_unawaited_file(std::string_view name) noexcept;

/// returns: the directory of a path, which is empty for an entry of the store itself.
[[nodiscard]] std::string_view directory_of(std::string_view path) noexcept;
[[nodiscard]] std::string_view file_name_of(std::string_view path) noexcept;

}  // namespace wirebird::agent
