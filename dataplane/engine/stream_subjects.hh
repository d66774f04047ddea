#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Reads which subjects a stream takes. A `config` is the body of a request that creates or updates
/// a stream, and may be any text.
namespace wirebird::engine {

/// returns: nothing for a request that the engine will refuse.
[[nodiscard]] std::optional<std::vector<std::string>> subjects_of_stream(std::string_view config);

/// `info`: the engine's response to STREAM.INFO. returns: whether an update is known to leave the
/// stream all of its subjects. An update that the engine will refuse does so too.
[[nodiscard]] bool keeps_subjects(std::string_view config, std::string_view info);

}  // namespace wirebird::engine
