// The file system and the environment as sources of configuration text.
#include "control/config/file/file_reader.hh"
#include "protocol/text_file.hh"

#include <cstdlib>

namespace wirebird::config {

sources system_sources(bool may_wait) {
  return {[may_wait](const std::string& path) {
            return read_text_file(path, {file_bytes_max >> 20, may_wait});
          },
          [](const std::string& name) -> std::optional<std::string> {
            const char* const text = std::getenv(name.c_str());
            return text == nullptr ? std::nullopt : std::optional<std::string>(text);
          }};
}

}  // namespace wirebird::config
