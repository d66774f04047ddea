#include "perf/load/messages/message_reader.hh"

#include <algorithm>
#include <cerrno>
#include <charconv>

#include <sys/socket.h>

namespace wirebird::load {

namespace {

// The next word of the line; blanks around it are dropped. Empty at the end of the line.
std::string_view take_word(std::string_view& line) {
  line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
  const std::string_view word = line.substr(0, line.find(' '));
  line.remove_prefix(word.size());
  return word;
}

bool read_size(std::string_view word, std::size_t& size) {
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), size);
  return error == std::errc() && end == word.data() + word.size() && word.size() < 10;
}

}  // namespace

void message_reader::expect(std::string_view subject, std::string_view sid, std::size_t size,
                            std::size_t varying, std::string_view headers) {
  expected_ = (headers.empty() ? "MSG " : "HMSG ") + std::string(subject);
  varying_end_ = expected_.size();
  varying_begin_ = varying_end_ - varying;
  expected_ += " " + std::string(sid) + " ";
  if (!headers.empty()) expected_ += std::to_string(headers.size()) + " ";
  expected_.append(std::to_string(headers.size() + size)).append("\r\n").append(headers);
  expected_size_ = size;
}

std::ptrdiff_t message_reader::receive(int socket, std::span<char> space) {
  while (true) {
    const ssize_t received =
        source != nullptr ? source(socket, space) : ::recv(socket, space.data(), space.size(), 0);
    if (received > 0) return received;
    if (received < 0 && errno == EINTR) continue;
    if (received < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) return 0;
    fault_ = received == 0 ? "the server closed the connection"
                           : std::string("reading: ") + std::strerror(errno);
    return -1;
  }
}

bool message_reader::parse_header(std::string_view line, header& result) {
  const std::size_t sizes = take_word(line) == "HMSG" ? 2 : 1;
  result.subject = take_word(line);
  take_word(line);  // the sid
  std::array<std::string_view, 4> words;
  std::size_t count = 0;
  while (count < words.size() && !(words[count] = take_word(line)).empty()) ++count;
  if (count != sizes && count != sizes + 1) return false;
  if (count > sizes) result.reply = words[0];
  if (!read_size(words[count - 1], result.size) ||
      (sizes == 2 && !read_size(words[count - 2], result.headers_size)) ||
      result.headers_size > std::min(result.size, kept_bytes_max))
    return false;
  result.size -= result.headers_size;
  return true;
}

void message_reader::begin_skip(const header& head, std::string_view headers,
                                std::string_view payload) {
  skipped_headers_ = headers;
  skipping_ = true;
  skip_ = head.size;
  skipped_subject_ = head.subject;
  skipped_reply_ = head.reply;
  std::copy_n(payload.data(), head_bytes, skipped_head_.data());
  skipped_size_ = head.size;
}

message_reader::step message_reader::wrong(std::string_view what, std::string_view line) {
  fault_ = std::string(what) + ": " + std::string(line.substr(0, 160));
  return step::wrong;
}

}  // namespace wirebird::load
