#pragma once

#include "protocol/batch_scanner.hh"
#include "protocol/parser.hh"
#include "protocol/route/parser.hh"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

/// Compares the batch scanner with the byte-wise parsers, for the unit tests and the fuzzer.
namespace wirebird::protocol {

enum class sender : std::uint8_t { client, route, leaf };

struct scanned {
  std::vector<std::uint32_t> counts;  ///< of the items at the front of the input
  bool agrees = true;                 ///< the parser reads the same messages from the same bytes
};

/// Whether the parser reads exactly the message at `index` of the item from `input`.
template <typename Parser>
bool parser_agrees(Parser reader, std::string_view input, const batch_item& item,
                   std::uint32_t index, const link_arguments& link) {
  using found = decltype(reader.next(input));
  publish_op op;
  if constexpr (std::is_same_v<Parser, parser>) {
    if (reader.next(input) != found::publish) return false;
    op = reader.publish();
  } else {
    if (reader.next(input) != found::message) return false;
    const route_message_op& line = reader.message();
    if (line.origin != link.origin || line.account != link.account || line.queues != link.queues)
      return false;
    op = line.as_published();
  }
  std::string content;
  do {
    if (reader.next(input) != found::payload) return false;
    content += reader.payload();
  } while (!reader.payload_complete());
  std::string body = op.has_headers ? std::string(op.header_size_text) + " " : "";
  body.append(op.total_size_text).append("\r\n").append(content).append("\r\n");
  return input.empty() && op.subject == item.subject && op.reply == item.reply &&
         op.has_headers == item.has_headers() && op.header_size == item.header_size &&
         op.total_size == item.total_size && content.starts_with(item.headers()) &&
         body == std::string_view(item.body + index * item.stride, item.body_bytes);
}

/// Scans a copy of exactly the size of the text, so that a sanitizer sees any read beyond it.
inline scanned scan_beside_parser(sender from, std::string_view text, const limits& allowed = {},
                                  std::size_t item_bytes_max = SIZE_MAX) {
  const std::vector<char> input(text.begin(), text.end());
  const batch_scanner scanner(input.data() + input.size(), allowed, item_bytes_max);
  route_parser of_link(allowed);
  if (from == sender::leaf) of_link.expect_leaf();
  scanned result;
  batch_item item;
  link_arguments link;
  for (const char* at = input.data();
       from == sender::client ? scanner.scan_client(at, item)
                              : scanner.scan_link(at, from == sender::leaf, item, link);) {
    result.counts.push_back(item.count);
    for (std::uint32_t i = 0; i < item.count; ++i, at += item.stride) {
      const std::string_view one(at, item.stride);
      result.agrees &= from == sender::client
                           ? parser_agrees(parser(role::reads_client, allowed), one, item, i, link)
                           : parser_agrees(of_link, one, item, i, link);
    }
  }
  return result;
}

}  // namespace wirebird::protocol
