#pragma once

#include "dataplane/broker/types/route_events.hh"
#include "dataplane/stream/dialer.hh"

namespace wirebird::broker {

/// Accepts, dials and owns the links of one kind on one worker. On the worker's thread.
class link_host : public stream::acceptor, public stream::dial_user {
 public:
  /// As broker::set_link_info().
  virtual void set_info(std::string_view json, instant now) = 0;
  /// As broker::expect_dial().
  virtual void expect(std::uint64_t dial, std::string_view connect_json,
                      std::string_view remote) = 0;

  route_sink* sink = nullptr;  ///< null: wirebird-control manages no links of this kind

 protected:
  ~link_host() = default;
};

}  // namespace wirebird::broker
