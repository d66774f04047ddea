// The relations between the constants of flow control and those of the layers above base/.
#include "dataplane/base/flow_limits.hh"

#include "dataplane/broker/connection/back_pressure/back_pressure.hh"
#include "dataplane/broker/connection/back_pressure/wait_ids.hh"
#include "dataplane/net/limits.hh"
#include "dataplane/sockets/limits.hh"
#include "dataplane/stream/scheduler.hh"
#include "dataplane/tcp/limits.hh"
#include "protocol/broker_options.hh"
#include "protocol/route/flow.hh"

namespace wirebird {

static_assert(receive_window_min <= tcp::limits::window_unscaled_max, "a SYN can announce it");
static_assert(distant_window_min <= tcp::limits::receive_window_max, "a buffer can grow so far");
static_assert(sample_time_min >= stream::policy::long_slice, "a sample spans a whole iteration");

static_assert(backlog_levels <= protocol::flow_level_mask >> protocol::flow_level_shift &&
                  backlog_levels <= broker::level_of(UINT64_MAX),
              "every level fits into FLOW FROM and into the id of a wait");
constexpr std::uint64_t default_max_pending = protocol::broker_client_options{}.max_pending;
constexpr broker::backlog_marks default_marks = broker::marks_for(default_max_pending, SIZE_MAX);
static_assert(default_marks.lag + (backlog_levels - 1) * level_bytes_max < default_max_pending,
              "the last level stops all publishers before the subscriber is closed");
static_assert(route_in_flight_bytes_max < default_marks.lag,
              "a route's buffer ends before it lags");
static_assert(default_max_pending / stream::policy::unflushed_fraction_of_pending <
                  default_marks.backlog,
              "output that is gathered for a flush is no backlog");
static_assert(stream::policy::narrow_gathering.bytes < stream::policy::unflushed_bytes_max,
              "gathered output is due before it interrupts other work");
static_assert(policy_window_bytes >= std::uint64_t{2} * sockets::unsent_in_kernel_max,
              "a policy holds no message that the kernel's next write could take");
static_assert(first_wait_max >= timer_wheel::tick, "a timer ends the first wait");

static_assert(quiet_horizon >= stream::policy::short_slice &&
                  bulk_horizon >= 2 * stream::policy::long_slice,
              "the send ring does not run empty between two visits of the worker");
static_assert(short_segment_bytes_min <= frame::attached_bytes_max);
static_assert(stream::policy::large_output_bytes <= net::overtaking_bytes_max,
              "a whole reply can overtake the queue in front of the send ring");

}  // namespace wirebird
