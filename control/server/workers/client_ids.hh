#pragma once

#include "dataplane/broker/types/events.hh"

#include <atomic>
#include <cstdint>

namespace wirebird::agent {

/// The sequence of connection ids for the whole process. The first client has id 4, as in
/// nats-server, which uses 1 to 3 for internal clients.
class client_ids final : public broker::id_source {
 public:
  [[nodiscard]] std::uint64_t next_client_id() noexcept override {
    return next_.fetch_add(1, std::memory_order_relaxed);
  }

 private:
  std::atomic<std::uint64_t> next_{4};
};

}  // namespace wirebird::agent
