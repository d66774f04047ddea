#include "dataplane/tls/crypto/pem.hh"

#include <algorithm>
#include <cstddef>

namespace wirebird::tls {

namespace {

constexpr std::string_view pem_blanks = " \t";

/// Takes a line off the text. returns: the line without a byte order mark and final blanks.
std::string_view take_pem_line(std::string_view& text) {
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";  // also where files were joined
  std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  if (line.starts_with(byte_order_mark)) line.remove_prefix(byte_order_mark.size());
  return line.substr(0, line.find_last_not_of(pem_blanks) + 1);
}

std::string strict_pem(std::string_view begin, std::string_view base64, std::string_view end) {
  constexpr std::size_t columns = 64;
  std::string text = std::string(begin) + '\n';
  for (std::size_t at = 0; at < base64.size(); at += columns)
    text.append(base64.substr(at, columns)).append("\n");
  return text.append(end).append("\n");
}

}  // namespace

std::vector<pem_block> read_pem_blocks(std::string_view text) {
  std::vector<pem_block> blocks;
  std::string_view begin;  // of the open block
  std::string base64;
  bool is_encrypted = false;
  while (!text.empty()) {
    const std::string_view line = take_pem_line(text);
    if (line.starts_with("-----BEGIN ")) {
      begin = line;
      base64.clear();
      is_encrypted = line.find("ENCRYPTED") != std::string_view::npos;
    } else if (begin.empty()) {
      continue;
    } else if (line.starts_with("-----END ")) {
      blocks.push_back({strict_pem(begin, base64, line), is_encrypted});
      begin = {};
    } else if (line.find(':') != std::string_view::npos) {
      is_encrypted = is_encrypted || line.starts_with("DEK-Info:");
    } else {
      for (const char one : line)
        if (pem_blanks.find(one) == std::string_view::npos) base64 += one;
    }
  }
  return blocks;
}

}  // namespace wirebird::tls
