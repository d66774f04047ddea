// The file system and the environment as sources of configuration text.
#include "control/config/file/file_reader.hh"
#include "control/config/letters.hh"

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <utility>

namespace wirebird::config {

namespace {

result<std::string> without_byte_order_mark(std::string text) {
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff"))
    return std::unexpected("the file is encoded in UTF-16 or UTF-32: save it as UTF-8");
  if (constexpr std::string_view mark = "\xef\xbb\xbf"; text.starts_with(mark))
    text.erase(0, mark.size());
  return text;
}

}  // namespace

sources system_sources(bool may_wait) {
  return {[may_wait](const std::string& path) -> result<std::string> {
            std::error_code unknown;
            const auto kind = std::filesystem::status(path, unknown).type();
            if (kind == std::filesystem::file_type::directory)
              return std::unexpected("is a directory");
            if (!may_wait && kind == std::filesystem::file_type::fifo)
              return std::unexpected("is a FIFO, which only a start can read");
            std::ifstream stream(path, std::ios::binary);
            if (!stream) return std::unexpected(lower_case(std::strerror(errno)));
            std::string text;
            std::array<char, 16 * 1024> piece{};
            while (stream && text.size() <= file_bytes_max) {
              stream.read(piece.data(), piece.size());
              text.append(piece.data(), static_cast<std::size_t>(stream.gcount()));
            }
            if (text.size() > file_bytes_max)
              return std::unexpected("file too large: the limit is " +
                                     std::to_string(file_bytes_max >> 20) + " MiB");
            return without_byte_order_mark(std::move(text));
          },
          [](const std::string& name) -> std::optional<std::string> {
            const char* const text = std::getenv(name.c_str());
            return text == nullptr ? std::nullopt : std::optional<std::string>(text);
          }};
}

}  // namespace wirebird::config
