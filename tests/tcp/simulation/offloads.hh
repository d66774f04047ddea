#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/datagram.hh"
#include "dataplane/base/plain_frame_pool.hh"
#include "dataplane/tcp/stack.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace wirebird::tcp {

/// A device with TSO in front of a wire: cuts attached text into segments.
class cutting_sink final : public datagram_sink {
 public:
  explicit cutting_sink(datagram_sink& wire) : wire_(wire) {}

  void output(datagram&&, instant now) override;
  [[nodiscard]] std::size_t room() const noexcept override { return wire_.room(); }
  [[nodiscard]] std::uint32_t mtu() const noexcept override { return wire_.mtu(); }

  std::uint64_t large = 0;  ///< segments that were cut

 private:
  datagram_sink& wire_;
  plain_frame_pool frames_{1};
};

/// A device that joins the consecutive segments of a burst (GRO), and attaches all text.
class joining_input {
 public:
  explicit joining_input(arena& memory) noexcept : memory_(memory) {}

  void add(datagram&&, stack& to, instant now);
  /// The burst is over.
  void flush(stack& to, instant now);

  std::uint64_t joined = 0;  ///< segments that were added to another

 private:
  [[nodiscard]] bool goes_on_with(const segment&) const noexcept;

  arena& memory_;
  std::optional<datagram> first_;
  std::vector<std::uint8_t> text_;
};

}  // namespace wirebird::tcp
