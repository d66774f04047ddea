#include "control/commands/messages/text.hh"

#include "protocol/base64.hh"
#include "protocol/headers.hh"
#include "protocol/json_writer.hh"
#include "protocol/utf8.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <utility>

#include <poll.h>
#include <unistd.h>

namespace wirebird::commands {

namespace {

constexpr std::size_t word_bytes = sizeof(std::uint64_t);

/// returns: whether the text begins with `word_bytes` ASCII characters.
bool is_ascii_word(std::string_view text) {
  if (text.size() < word_bytes) return false;
  std::uint64_t word = 0;
  std::memcpy(&word, text.data(), word_bytes);
  return (word & 0x8080'8080'8080'8080) == 0;
}

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const std::size_t length = is_ascii_word(text) ? word_bytes : protocol::utf8_length(text);
    if (length == 0) return false;
    text.remove_prefix(length);
  }
  return true;
}

std::string json_of(const protocol::message_view& one) {
  protocol::json_object_writer text;
  text.add("subject", one.subject);
  text.add_if_set("reply", one.reply);
  std::vector<std::string> headers;
  for (const auto& [name, value] : protocol::headers(one.headers))
    headers.push_back(std::string(name) + ": " + std::string(value));
  text.add_if_set("headers", headers);
  if (is_utf8(one.body))
    text.add("data", one.body);
  else
    text.add("base64", std::string_view(protocol::to_base64(one.body)));
  return std::move(text).finish();
}

}  // namespace

std::string header_block(const std::vector<std::string>& headers) {
  if (headers.empty()) return "";
  std::string block = "NATS/1.0\r\n";
  for (const std::string& each : headers) {
    const bool is_fine = each.find(':') != each.npos && each.find_first_of("\r\n") == each.npos;
    if (!is_fine)
      throw failure("header \"" + each + "\" is not of the form NAME: VALUE", exit_usage);
    block += each + "\r\n";
  }
  return block + "\r\n";
}

std::string jetstream_hint(std::string_view subject) {
  const std::size_t api = subject.find(".API.");
  if (!subject.starts_with("$JS.") || api == subject.npos) return "";
  const std::string_view prefix = subject.substr(0, api), call = subject.substr(api);
  const auto domain_tokens = std::ranges::count(prefix, '.');
  if (domain_tokens > 1) return "";
  std::string hint = ": ";
  if (call.starts_with(".API.CONSUMER.MSG.NEXT."))
    hint += "there is no such pull consumer, or ";
  else if (call.starts_with(".API.DIRECT.GET."))
    hint += "there is no such stream with allow_direct, or ";
  if (domain_tokens == 1) hint += "no server of that domain is connected, or ";
  return hint +
         "JetStream is not enabled for this server or account, or its storage engine is "
         "down; see `jetstream` in the configuration, and the server's log";
}

std::string read_all(int descriptor, std::string_view name, std::size_t kept_max) {
  std::string text;
  std::array<char, 64 * 1024> block;
  while (const ssize_t count = read(descriptor, block.data(), block.size())) {
    pollfd readable{descriptor, POLLIN, 0};
    if (count > 0)
      text.append(block.data(), std::min(static_cast<std::size_t>(count), kept_max - text.size()));
    else if (errno == EAGAIN)
      poll(&readable, 1, -1);
    else if (errno != EINTR)
      throw failure("cannot read " + std::string(name) + ": " + std::strerror(errno));
  }
  return text;
}

std::string read_input() {
  return read_all(STDIN_FILENO, "standard input", SIZE_MAX);
}

void format_line(std::string& line, const protocol::message_view& one, bool as_json,
                 bool with_subject) {
  line.clear();
  if (as_json) {
    line += json_of(one);
  } else {
    if (with_subject) line.append(one.subject) += ' ';
    line += one.body;
  }
  line += '\n';
}

void print(const protocol::message_view& one, bool as_json, bool with_subject) {
  std::string line;
  format_line(line, one, as_json, with_subject);
  std::fwrite(line.data(), 1, line.size(), stdout);
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0)
    throw failure("cannot write the output");
}

}  // namespace wirebird::commands
