// The parts of the service that sample the server without a reader: its streams and its findings.
#include "control/daemon/service.hh"

#include <functional>
#include <utility>

namespace wirebird::control {

void service::start_stream_watch() {
  const auto engine = [this] {
    engine_requests* const requests = system_ ? system_->engine() : nullptr;
    return requests != nullptr && settings::parse(memory_->settings()).engine.is_on() ? requests
                                                                                      : nullptr;
  };
  streams_.emplace(
      loop_,
      stream_watch::surroundings{
          .engine = engine,
          .max_pending = [this] { return settings::parse(memory_->settings()).max_pending; },
          .on_silence =
              [this] { link_.send(protocol::plane::encode(protocol::plane::engine_silent{})); },
          .run_off_loop = [this](std::function<void()> work) { arena_.enqueue(std::move(work)); }});
}

void service::start_findings() {
  own_findings_.emplace(
      loop_, observer_->known(),
      findings::own_watch::surroundings{.take = std::bind_front(&service::take_snapshot, this),
                                        .show = std::bind_front(&service::show, this, "")});
  tier_findings_.emplace(loop_, *observer_);
}

}  // namespace wirebird::control
