#include "dataplane/broker/mqtt/packet_reader.hh"

#include "dataplane/broker/flow/publisher.hh"
#include "dataplane/broker/publish/message_builder.hh"

namespace wirebird::broker {

protocol::mqtt::fixed_header packet_reader::read_header(std::string_view& input,
                                                        protocol::mqtt::version level) {
  protocol::mqtt::fixed_header header;
  if (!text_.empty()) header = protocol::mqtt::read_fixed_header(text_, level);
  for (; header.size == 0 && header.error.empty() && !input.empty(); input.remove_prefix(1)) {
    text_.push_back(input.front());
    header = protocol::mqtt::read_fixed_header(text_, level);
  }
  return header;
}

packet_reader::progress packet_reader::read_body(publisher& owner,
                                                 const protocol::mqtt::fixed_header& header,
                                                 const slice& piece, std::string_view& input,
                                                 instant now) {
  if (header.body_size < protocol::batch_item::large_size ||
      header.type == protocol::mqtt::packet_type::connect) {
    const std::string_view part = input.substr(0, header.packet_size() - text_.size());
    if (text_.size() + part.size() > payload_before_connect_max &&
        !owner.flow().heap.may_take(heap_bytes(), part.size()) &&
        header.type == protocol::mqtt::packet_type::connect)
      return progress::no_memory;  // clients without a login leave half of the heap to the others
    text_.append(part);
    input.remove_prefix(part.size());
    return text_.size() == header.packet_size() ? progress::whole : progress::partial;
  }
  if (!long_body_.has_message()) {
    long_body_.begin(owner, {.subject = "mqtt", .total_size = header.body_size});
    missing_ = header.body_size;
  }
  while (missing_ > 0) {
    std::string_view part = input.substr(0, missing_);
    if (part.empty()) return progress::partial;
    const partial_input::room room = long_body_.make_room(owner, piece, part, now);
    if (room == partial_input::room::none) return progress::no_memory;
    if (room == partial_input::room::copied) {
      part = long_body_.window(part);
      long_body_.append(part);
    }
    input.remove_prefix(part.size());
    missing_ -= part.size();
  }
  publication whole{.stored = long_body_.finish(owner)};
  whole.item = whole.stored->item();
  std::string pieces;
  pieces.reserve(header.body_size);
  text_.append(payload_of(whole, pieces));
  return progress::whole;
}

}  // namespace wirebird::broker
