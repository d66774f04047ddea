#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/base/result.hh"
#include "dataplane/port/vhost/channel.hh"

#include <array>
#include <cstdint>
#include <vector>

namespace wirebird::port::vhost {

/// Begins a connection to a back end. returns: those of its features that we can use.
[[nodiscard]] result<std::uint64_t> negotiate(channel& peer, unsigned queue_pairs);

/// Everything that the virtio driver has told its device: features, memory and rings.
class device_setup {
 public:
  explicit device_setup(unsigned queue_pairs) : rings_(2 * queue_pairs) {}

  /// Records a request of the driver, and answers it as a back end with these features would.
  void serve(message, channel& driver, std::uint64_t features);
  /// Replaces `memory` by zeroed pages that back ends map, too. requires: whole pages.
  result<> share(mutable_bytes memory);
  /// returns: the used index of a queue's send ring; null until the driver has set it up.
  [[nodiscard]] const std::uint16_t* sent_index(unsigned queue) const;

  /// Sets up a back end, so that it continues where its predecessor stopped.
  /// requires: the driver has started the device; `features` is the result of negotiate().
  result<> replay(channel& peer, std::uint64_t features) const;
  void send_memory(channel& peer) const;
  /// Returns when the back end no longer uses the rings.
  void stop(channel& peer) const;

 private:
  struct region {
    std::array<std::uint64_t, 4> words;  ///< IO address, size, our address, offset in the file
    owned_descriptor file;
  };
  struct ring {
    std::uint64_t index_and_size = 0;
    std::array<std::uint64_t, 5> addresses{};  ///< index, descriptors, used, available, log
    owned_descriptor kick;
    owned_descriptor call;
  };

  std::uint64_t features_ = 0;
  std::vector<region> driver_memory_;
  std::vector<region> arenas_;
  std::vector<ring> rings_;
};

}  // namespace wirebird::port::vhost
