// The one function of libwirebird-nic.
#include "client/api/handle.hh"
#include "client/nic/own_stack.hh"

namespace {

/// DPDK starts only once in a process, so the stack outlives its clients. A forked child must
/// neither use it nor end it, because the queues of the NIC are still its parent's.
struct process_stack {
  std::shared_ptr<wirebird::client::own_stack> stack;
  wirebird::client::nic_settings opened;
  wirebird::client::creating_process creator;

  ~process_stack() {
    if (!creator.is_this_process()) wirebird::client::forget(stack);
  }
};

}  // namespace

wirebird_status wirebird_use_nic(wirebird_client* client, const char* nic, const char* ip,
                                 const char* gateway) {
  using namespace wirebird::client;
  static process_stack shared;
  return guarded(client, [&] {
    require(nic != nullptr && ip != nullptr, "the NIC or its IP address is null");
    const nic_settings wanted{nic, ip, gateway != nullptr ? gateway : ""};
    if (!shared.stack) {
      shared.opened = wanted;
      shared.creator = {};
      shared.stack = open_own_stack(wanted);
    }
    require(wanted == shared.opened, "this process already uses another NIC, address or gateway");
    client->settings.open_tcp = [stack = shared.stack,
                                 creator = shared.creator](const server_url& to) {
      if (!creator.is_this_process()) throw inherited_stack_failure();
      return stack->connect(to);
    };
    return WIREBIRD_OK;
  });
}
