#include "protocol/request_info.hh"

#include "protocol/json_writer.hh"

#include <algorithm>

namespace wirebird::protocol {

bool mentions_request_info(std::string_view text) noexcept {
  constexpr std::string_view name = "nats-request-info";
  constexpr std::size_t offset = name.find('q');
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c; };
  // The name's rarest letter is found with memchr, so most blocks need no comparison.
  for (const char letter : {'q', 'Q'})
    for (std::size_t at = text.find(letter, offset); at != std::string_view::npos;
         at = text.find(letter, at + 1))
      if (std::ranges::equal(text.substr(at - offset, name.size()), name, {}, lower)) return true;
  return false;
}

void append_without_request_info(std::string& out, std::string_view block) {
  constexpr std::string_view version = "NATS/1.0";
  constexpr std::string_view line_end = "\r\n";
  const auto is_forged = [](std::string_view line) {
    // A bare line feed could end the block for a lenient reader, in front of the real header.
    return line.find('\n') != std::string_view::npos || mentions_request_info(line);
  };
  std::size_t end = block.find(line_end);
  const std::string_view first = block.substr(0, end);
  const bool keeps_first = first.starts_with(version) && !is_forged(first);
  out.append(keeps_first ? first : version).append(line_end);
  while (end != std::string_view::npos) {
    block.remove_prefix(end + line_end.size());
    end = block.find(line_end);
    const std::string_view line = block.substr(0, end);
    // Trace headers behind an invalid first line have not been checked. Behind a valid one, the
    // next server would obey them in the exporter's account.
    if (!keeps_first && line.starts_with("Nats-Trace-")) continue;
    if (!line.empty() && !is_forged(line)) out.append(line).append(line_end);
  }
  out.append(line_end);
}

void append_request_headers(std::string& out, std::string_view block, std::string_view info_json) {
  append_without_request_info(out, block);
  out.resize(out.size() - 2);  // the empty line that ends the block
  out.append("Nats-Request-Info: ").append(info_json).append("\r\n\r\n");
}

std::string_view requester_account(std::string_view block) noexcept {
  constexpr std::string_view member = R"("acc":")";
  const std::size_t header = block.find("\r\nNats-Request-Info:");
  if (header == std::string_view::npos) return {};
  const std::string_view front = block.substr(0, block.find('\r', header + 1));
  const std::size_t begin = front.find(member, header);
  if (begin == std::string_view::npos) return {};
  const std::size_t quote = begin + member.size() - 1;
  std::size_t end = quote + 1;
  while (end < front.size() && front[end] != '"') end += front[end] == '\\' ? 2U : 1U;
  return end < front.size() ? front.substr(quote, end + 1 - quote) : std::string_view();
}

std::string with_requester_account(std::string_view block, std::string_view account) {
  const std::string_view old = requester_account(block);
  if (old.empty()) return std::string(block);
  const auto begin = static_cast<std::size_t>(old.data() - block.data());
  std::string changed(block.substr(0, begin));
  protocol::append_json_string(changed, account);
  return changed.append(block.substr(begin + old.size()));
}

}  // namespace wirebird::protocol
