#include "protocol/text_file.hh"

#include <array>
#include <cctype>
#include <cerrno>
#include <memory>
#include <system_error>

#include <sys/stat.h>
#include <unistd.h>

namespace wirebird {

namespace {

std::unexpected<std::string> file_error(int number) {
  std::string cause = std::generic_category().message(number);
  cause[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(cause[0])));
  return std::unexpected(cause);
}

std::string with_plain_lines(std::string_view rest) {
  std::string text;
  for (;;) {
    rest = without_byte_order_mark(rest);
    const std::size_t end = rest.find_first_of("\r\n");
    text.append(rest.substr(0, end));
    if (end == std::string_view::npos) return text;
    text.push_back('\n');
    rest.remove_prefix(end + (rest.substr(end).starts_with("\r\n") ? 2 : 1));
  }
}

}  // namespace

std::expected<std::string, std::string> read_text_file(const std::string& path,
                                                       text_file_options how) {
  // Even to open a FIFO would let its writer go on, so the test comes first.
  struct stat status{};
  if (!how.may_wait && fstatat(how.directory, path.c_str(), &status, 0) == 0 &&
      S_ISFIFO(status.st_mode))
    return std::unexpected("is a FIFO, which only a start can read");
  const int file =
      openat(how.directory, path.c_str(), O_RDONLY | O_CLOEXEC | (how.may_wait ? 0 : O_NONBLOCK));
  if (file < 0) return file_error(errno);
  const std::unique_ptr<const int, void (*)(const int*)> closer(
      &file, [](const int* descriptor) { close(*descriptor); });
  std::string bytes;
  std::array<char, 4096> piece{};
  while (const ssize_t size = read(file, piece.data(), piece.size())) {
    if (size < 0 && errno != EINTR) return file_error(errno);
    if (size > 0) bytes.append(piece.data(), static_cast<std::size_t>(size));
    if (bytes.size() > how.mebibytes_max << 20)
      return std::unexpected("file too large: the limit is " + std::to_string(how.mebibytes_max) +
                             " MiB");
  }
  if (bytes.contains('\0'))
    return std::unexpected("has a NUL byte, so it may be UTF-16 or binary: save it as UTF-8 text");
  return with_plain_lines(bytes);
}

}  // namespace wirebird
