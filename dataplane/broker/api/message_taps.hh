#pragma once

#include "dataplane/base/time.hh"

#include <cstdint>
#include <string_view>

namespace wirebird::broker {

/// Sees the messages of the NATS clients of one worker, and of its leaf nodes the requests to queue
/// groups and the possible answers. The calls come from within a fan-out, so an implementation must
/// not publish, subscribe or close a connection.
class request_observer {
 public:
  struct message {
    std::uint64_t client = 0;  ///< the id of its publisher or its receiver
    std::string_view subject;
    std::string_view reply;
    instant now{};
  };

  /// Precedes the fan-out of `count` messages. With a reply subject, `count` is 1.
  virtual void on_published(const message&, std::uint32_t count) = 0;
  virtual void on_delivered(const message&, bool is_for_queue) = 0;

 protected:
  ~request_observer() = default;
};

/// What inspects single messages on one worker. A delivery tests only `is_any`.
struct message_taps {
  bool is_any = false;                   ///< the log traces messages, or `requests` is set
  request_observer* requests = nullptr;  ///< set in lame duck mode
};

}  // namespace wirebird::broker
