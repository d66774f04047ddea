#include "protocol/credentials/secret_file.hh"

#include "protocol/text_file.hh"

#include <ranges>
#include <stdexcept>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>

namespace wirebird {

namespace {

constexpr std::string_view blanks = " \t";

}  // namespace

std::string read_text(const std::string& path) {
  auto text = read_text_file(path);
  if (!text) throw std::runtime_error("cannot read " + path + ": " + text.error());
  if (text->empty()) throw std::runtime_error(path + " is empty");
  return std::move(*text);
}

std::string read_secret(const std::string& path) {
  for (const auto part : std::views::split(read_text(path), '\n')) {
    const std::string_view line(part);
    if (line.find_first_not_of(blanks) != line.npos) return std::string(line);
  }
  return "";
}

std::string note_on_spaces(const std::string& path, std::string_view secret) {
  const auto is_blank = [](char each) { return blanks.find(each) != blanks.npos; };
  if (secret.empty() || (!is_blank(secret.front()) && !is_blank(secret.back()))) return "";
  return "the secret in " + path + " begins or ends with a space, which counts as part of it";
}

file_version version_of_file(const std::string& path) noexcept {
  struct stat status {};
  if (fstatat(AT_FDCWD, path.c_str(), &status, 0) != 0) return {};
  return {static_cast<std::int64_t>(status.st_ino), status.st_size, status.st_ctim.tv_sec,
          status.st_ctim.tv_nsec};
}

}  // namespace wirebird
