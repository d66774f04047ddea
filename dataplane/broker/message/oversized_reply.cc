#include "dataplane/broker/message/oversized_reply.hh"

#include "dataplane/broker/connection/subscriber.hh"

#include <algorithm>
#include <string>
#include <string_view>

namespace wirebird::broker {

std::string oversized_reply_error(std::string_view front, std::string_view limit) {
  const std::size_t server_end = front.find(R"(},"data":)");
  if (!front.starts_with(R"({"server":{"name":)") || server_end == std::string_view::npos)
    return {};
  std::string text(front.substr(0, server_end));
  text += R"(},"error":{"code":500,"description":"the answer exceeds )";
  text += limit;
  text += R"(; ask with `limit` and `offset`"}})";
  return text;
}

std::optional<publication> error_for_oversized_reply(const publication& message,
                                                     subscriber& receiver, message_builder& builder,
                                                     std::uint32_t peer_bytes_max) {
  if (!receiver.is_open() || receiver.terms().is_control || receiver.is_engine())
    return std::nullopt;
  const output_context& flow = receiver.flow();
  const protocol::batch_item& item = message.item;
  // A backlog is also closed once it exceeds the free memory, which further replies reduce.
  const std::size_t pending = receiver.output().size() + item.total_size;
  const bool lacks_memory = receiver.output().size() > flow.limits.max_payload &&
                            2 * pending > flow.memory_use.free_output_bytes();
  const bool overflows = item.total_size - item.header_size > flow.limits.max_payload &&
                         (pending > flow.rules.max_pending || lacks_memory);
  if ((!overflows && item.total_size <= peer_bytes_max) || item.count != 1 || !item.reply.empty())
    return std::nullopt;
  std::string pieces;
  publication head = message.view();
  constexpr std::uint32_t server_bytes_max = 64 * 1024;  // as the settings that it comes from
  head.item.total_size = std::min(item.total_size, item.header_size + server_bytes_max);
  head.item.body_bytes -= item.total_size - head.item.total_size;
  const std::string text = oversized_reply_error(
      payload_of(head, pieces),
      overflows ? "max_pending or free memory" : "the max_payload of a leaf connection");
  if (text.empty()) return std::nullopt;
  std::optional<publication> error = builder.make(item.subject, text);
  if (error) error->from = message.from;
  return error;
}

}  // namespace wirebird::broker
