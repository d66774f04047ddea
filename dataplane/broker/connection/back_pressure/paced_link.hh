#pragma once

#include "dataplane/base/time.hh"

#include <cstdint>

namespace wirebird::broker {

struct laggard;
struct publisher_ref;

/// A connection to another server across which publishers wait for subscribers.
class paced_link {
 public:
  // The fan-out calls these two around the messages that it writes to the connection.
  virtual void before_messages(const publisher_ref&) = 0;
  virtual void after_messages(const publisher_ref&, instant now) = 0;

  // Subscribers call these two for a publisher at the peer; see remote_publishers.
  virtual void stop_publisher(std::uint64_t at_peer, const laggard&, instant now) = 0;
  virtual void show_pace(std::uint64_t at_peer, std::uint64_t subscriber, std::uint64_t rate,
                         instant now) = 0;

 protected:
  ~paced_link() = default;
};

}  // namespace wirebird::broker
