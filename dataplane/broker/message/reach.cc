#include "dataplane/broker/message/reach.hh"

#include "protocol/route/arguments.hh"

namespace wirebird::broker {

[[gnu::noinline]] std::uint8_t passes_in(std::string_view queues) noexcept {
  const std::string_view first = protocol::take_argument(queues);
  std::uint8_t passes = 0;
  while (!first.empty() && passes < UINT8_MAX && protocol::take_argument(queues) == first) ++passes;
  return passes;
}

}  // namespace wirebird::broker
