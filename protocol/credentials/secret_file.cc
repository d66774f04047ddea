#include "protocol/credentials/secret_file.hh"

#include "protocol/pem_labels.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <memory>
#include <stdexcept>
#include <system_error>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>

namespace wirebird {

namespace {

constexpr std::string_view blanks = " \t";

std::string content_of_secret_file(const std::string& path) {
  constexpr std::size_t bytes_max = std::size_t{1} << 20;
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "re"),
                                                             &std::fclose);
  std::string text;
  std::array<char, 4096> piece{};
  while (file && std::feof(file.get()) == 0 && std::ferror(file.get()) == 0) {
    text.append(piece.data(), std::fread(piece.data(), 1, piece.size(), file.get()));
    if (text.size() > bytes_max) throw std::runtime_error(path + " is larger than 1 MiB");
  }
  if (!file || std::ferror(file.get()) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot read " + path);
  if (text.empty()) throw std::runtime_error(path + " is empty");
  if (text.find('\0') != text.npos)
    throw std::runtime_error(path + " is UTF-16 or binary: save it as UTF-8 text");
  return text;
}

std::vector<std::string> lines_with_text(const std::string& path) {
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  const std::string content = content_of_secret_file(path);
  std::vector<std::string> lines;
  for (std::string_view rest = content; !rest.empty();) {
    std::string_view line = rest.substr(0, rest.find_first_of("\r\n"));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    // Concatenated files have a mark on a later line, too.
    if (line.starts_with(byte_order_mark)) line.remove_prefix(byte_order_mark.size());
    if (line.find_first_not_of(blanks) != line.npos) lines.emplace_back(line);
  }
  return lines;
}

}  // namespace

std::string read_text(const std::string& path) {
  std::string text;
  for (const std::string& line : lines_with_text(path)) text.append(line).append("\n");
  return text;
}

std::string read_secret(const std::string& path) {
  const std::vector<std::string> lines = lines_with_text(path);
  return lines.empty() ? "" : lines.front();
}

std::string note_on_spaces(const std::string& path, std::string_view secret) {
  const auto is_blank = [](char each) { return blanks.find(each) != blanks.npos; };
  if (secret.empty() || (!is_blank(secret.front()) && !is_blank(secret.back()))) return "";
  return "the secret in " + path + " begins or ends with a space, which counts as part of it";
}

std::string read_pem(const std::string& path, std::string_view label) {
  const std::string ending = std::string(label) + "-----";
  std::string text;
  bool has_block = false;
  for (std::string& line : lines_with_text(path)) {
    line.erase(line.find_last_not_of(blanks) + 1).erase(0, line.find_first_not_of(blanks));
    if (line.starts_with("-----BEGIN ENCRYPTED") || line.starts_with("Proc-Type: 4,ENCRYPTED"))
      throw std::runtime_error(path + " holds an encrypted key, which is not supported");
    has_block = has_block || (line.starts_with("-----BEGIN ") && line.ends_with(ending));
    text.append(line).append("\n");
  }
  if (!has_block) throw std::runtime_error(path + " holds no " + std::string(label) + " in PEM");
  return protocol::with_correct_key_labels(std::move(text));
}

file_version version_of_file(const std::string& path) noexcept {
  struct stat status {};
  if (fstatat(AT_FDCWD, path.c_str(), &status, 0) != 0) return {};
  return {static_cast<std::int64_t>(status.st_ino), status.st_size, status.st_ctim.tv_sec,
          status.st_ctim.tv_nsec};
}

}  // namespace wirebird
