#include "dataplane/sockets/transport_state.hh"

#include "dataplane/sockets/connection.hh"
#include "dataplane/sockets/limits.hh"

namespace wirebird::sockets {

starved_list::starved_list(timer_wheel& timers, read_block& block, counters& counts) noexcept
    : timers_(timers), block_(block), counts_(counts) {}

starved_list::~starved_list() = default;

void starved_list::add(connection& item, instant now) noexcept {
  waiting_.push_back(item);
  if (!is_armed()) timers_.arm(*this, now + starved_retry_time);
}

void starved_list::on_timer(instant now) {
  if (!waiting_.empty() && block_.room().empty()) {
    counts_.reads_without_memory.add();
  } else {
    for (std::size_t i = 0; i < starved_retry_count && !waiting_.empty(); ++i)
      waiting_.pop_front().mark_due();
  }
  if (!waiting_.empty()) timers_.arm(*this, now + starved_retry_time);
}

transport_state::transport_state(transport& owner_, arena& memory_, timer_wheel& timers_,
                                 stream::scheduler& tasks_) noexcept
    : owner(owner_),
      memory(memory_),
      timers(timers_),
      tasks(tasks_),
      rests(timers_, counts),
      block(memory_),
      starved(timers_, block, counts),
      batch(tasks_, counts) {}

transport_state::~transport_state() = default;

}  // namespace wirebird::sockets
