#include "dataplane/s2/connection.hh"

#include <algorithm>
#include <memory>

namespace wirebird::s2 {

connection::connection(stage& owner, stream::connection& wire, stream::handler& above) noexcept
    : translating_filter(wire, owner.memory_, owner.timers_, owner.tasks_),
      stage_(owner),
      reader_(owner.buffers_) {
  attach(above);
}

std::size_t connection::decode(slice_queue& wire, mutable_bytes room, instant /*now*/) {
  if (!has_input_begun_ && !wire.empty()) {
    // The identifier begins with a byte that UTF-8 never uses.
    const std::size_t clear = as_text(wire.front().bytes()).find(stream_identifier.front());
    if (clear > 0) return decode_clear(wire, room.first(std::min(clear, room.size())));
    has_input_begun_ = true;
  }
  const std::size_t count = reader_.read(wire, room);
  if (!reader_.fault().empty()) end_input(stream::end_reason::bad_record);
  return count;
}

std::size_t connection::encode(std::uint64_t position, std::size_t count, instant now) {
  stream::send_queue& wire = below().output();
  frame_writer& writer = stage_.writer_;
  const std::size_t size = std::min(count, writer.input().size());
  output().read(position, writer.input().first(size));
  has_output_begun_ = has_output_begun_ || wire.append_copy(as_bytes(stream_identifier));
  if (has_output_begun_ && wire.append_copy(writer.frame(level_, size))) return size;
  retry_later(now);
  return 0;
}

void connection::on_gone(stream::end_reason /*reason*/, instant /*now*/) {
  reader_.release();
  stage_.connections_.retire(*this);
}

connection& stage::insert(stream::connection& wire, stream::handler& above) {
  return connections_.add(std::make_unique<connection>(*this, wire, above));
}

}  // namespace wirebird::s2
