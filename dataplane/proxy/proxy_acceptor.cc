#include "dataplane/proxy/proxy_acceptor.hh"

#include "dataplane/proxy/proxy_connection.hh"

#include <memory>

namespace wirebird::proxy {

proxy_acceptor::proxy_acceptor(stream::acceptor& inside, timer_wheel& timers, arena& memory,
                               stream::refusal_sink& refusals, const trusted_senders& trusted,
                               counters& counts) noexcept
    : inside_(inside),
      timers_(timers),
      memory_(memory),
      refusals_(refusals),
      trusted_(trusted),
      counts_(counts) {}

proxy_acceptor::~proxy_acceptor() = default;

stream::handler* proxy_acceptor::on_accepted(stream::connection& connection, instant now) {
  if (!trusted_.has(connection.remote().address)) {
    counts_.direct.add();
    return inside_.on_accepted(connection, now);
  }
  return &connections_.add(std::make_unique<proxy_connection>(*this, connection, now));
}

void proxy_acceptor::flush() {
  connections_.sweep();
}

void proxy_acceptor::shutdown(instant now) {
  for (const auto& each : connections_) each->give_up(now);
}

}  // namespace wirebird::proxy
