#include "client/failure.hh"
#include "client/nic/own_stack.hh"

namespace wirebird::client {

std::shared_ptr<own_stack> open_own_stack(const nic_settings&) {
  throw failure(cause::invalid, "--nic: this build has no DPDK");
}

}  // namespace wirebird::client
