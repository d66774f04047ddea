#include "dataplane/websocket/stage.hh"

#include "dataplane/websocket/connection.hh"

#include <memory>
#include <utility>

namespace wirebird::websocket {

stage::stage(options given, stream::acceptor& inside, timer_wheel& timers, stream::scheduler& tasks,
             arena& memory, stream::refusal_sink& refusals)
    : options_(std::move(given)),
      inside_(inside),
      timers_(timers),
      tasks_(tasks),
      memory_(memory),
      refusals_(refusals),
      strangers_(memory.limit_bytes() / arena_bytes_per_unfinished),
      clients_(memory.limit_bytes() / arena_bytes_per_unfinished) {
  if (options_.handshake.compression) deflater_.emplace();
}

stage::~stage() = default;

stream::handler* stage::on_accepted(stream::connection& below, instant now) {
  return &connections_.add(std::make_unique<connection>(*this, below, now));
}

void stage::flush() {
  connections_.sweep();
}

void stage::shutdown(instant now) {
  for (const auto& each : connections_) each->give_up(now);
}

}  // namespace wirebird::websocket
