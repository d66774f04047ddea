#pragma once

#include "dataplane/s2/frames.hh"
#include "dataplane/stream/filter_table.hh"
#include "dataplane/stream/scheduler.hh"
#include "dataplane/stream/translating_filter.hh"

#include <functional>
#include <string_view>
#include <utility>

namespace wirebird::s2 {

class stage;

/// A filter that compresses both directions. It is inserted into an open connection once the peers
/// have agreed on it. Input in front of the peer's stream identifier passes unchanged, because a
/// peer that refuses the login sends its error uncompressed.
class connection final : public stream::translating_filter, public stream::table_entry {
 public:
  connection(stage&, stream::connection& wire, stream::handler& above) noexcept;

  /// Applies to further output; the peer needs no notice.
  void set_level(level effort) noexcept { level_ = effort; }
  /// After a fault of the reader, the handler hears on_ended().
  [[nodiscard]] frame_reader& reader() noexcept { return reader_; }

 private:
  [[nodiscard]] std::size_t decode(slice_queue& wire, mutable_bytes room, instant now) override;
  [[nodiscard]] std::size_t encode(std::uint64_t position, std::size_t count, instant now) override;
  void encode_end(instant) override {}
  void on_gone(stream::end_reason, instant now) override;

  stage& stage_;
  frame_reader reader_;
  level level_ = level::fast;
  bool has_input_begun_ = false;
  bool has_output_begun_ = false;
};

/// Owns the compressed connections of one worker, and the buffers that they share.
class stage {
 public:
  /// Both references outlive this object.
  stage(arena& memory, timer_wheel& timers, stream::scheduler& tasks,
        std::function<bool()> is_heap_full)
      : memory_(memory), timers_(timers), tasks_(tasks), buffers_(std::move(is_heap_full)) {}

  /// returns: a filter between the two, which is valid until `above` has heard on_ended().
  [[nodiscard]] connection& insert(stream::connection& wire, stream::handler& above);
  /// Frees the filters whose connections have ended.
  void sweep() { connections_.sweep(); }

 private:
  friend class connection;

  arena& memory_;
  timer_wheel& timers_;
  stream::scheduler& tasks_;
  buffer_pool buffers_;
  frame_writer writer_;
  stream::filter_table<connection> connections_;
};

}  // namespace wirebird::s2
