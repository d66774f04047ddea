#include "control/commands/host/system_files.hh"

#include "dataplane/base/owned_descriptor.hh"

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <stdexcept>
#include <string_view>
#include <system_error>

#include <fcntl.h>
#include <unistd.h>

namespace wirebird::commands::host {

system_files::system_files(const std::string& root) {
  std::error_code error;
  root_ = std::filesystem::canonical(root, error);
  if (error || !std::filesystem::is_directory(root_ / "sys", error))
    throw std::runtime_error("there is no directory sys in " + shell_word(root));
}

std::filesystem::path system_files::located(const std::string& path) const {
  return root_ / std::filesystem::path(path).relative_path();
}

bool system_files::exists(const std::string& path) const {
  std::error_code error;
  return std::filesystem::exists(located(path), error);
}

std::string system_files::read(const std::string& path) const {
  constexpr std::size_t bytes_max = std::size_t{1} << 20;
  const owned_descriptor file(open(located(path).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file) return "";
  std::string content;
  std::array<char, 4096> block{};
  while (content.size() < bytes_max) {
    const ssize_t size = ::read(file.get(), block.data(), block.size());
    if (size <= 0) break;
    content.append(block.data(), static_cast<std::size_t>(size));
  }
  if (content.ends_with('\n')) content.pop_back();
  return content;
}

std::optional<std::uint32_t> system_files::number(const std::string& path) const {
  const std::string text = read(path);
  std::uint32_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::filesystem::path system_files::link(const std::string& path) const {
  std::error_code error;
  return std::filesystem::read_symlink(located(path), error);
}

std::vector<std::string> system_files::list(const std::string& path,
                                            const std::string& prefix) const {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(located(path), error), end; !error && entry != end;
       entry.increment(error))
    if (std::string name = entry->path().filename(); name.starts_with(prefix))
      names.push_back(std::move(name));
  std::ranges::sort(names);
  return names;
}

void system_files::write(const std::string& path, const std::string& value) const {
  const std::string line = value + "\n";
  const owned_descriptor file(open(located(path).c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC));
  const bool is_written = file && ::write(file.get(), line.data(), line.size()) >= 0;
  const int error = errno;
  if (!is_written)
    throw std::system_error(error, std::generic_category(),
                            "cannot write " + shell_word(value) + " to " + shell_word(path));
}

std::string shell_word(const std::string& word) {
  const auto is_plain = [](unsigned char each) {
    return std::isalnum(each) != 0 ||
           std::string_view("/.,:_-").find(static_cast<char>(each)) != std::string_view::npos;
  };
  if (!word.empty() && std::ranges::all_of(word, is_plain)) return word;
  std::string quoted = "'";
  for (const char each : word) quoted += each == '\'' ? std::string("'\\''") : std::string(1, each);
  return quoted + "'";
}

}  // namespace wirebird::commands::host
