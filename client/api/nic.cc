// The one function of libwirebird-nic.
#include "client/api/handle.hh"
#include "client/nic/own_stack.hh"

wirebird_status wirebird_use_nic(wirebird_client* client, const char* nic, const char* ip,
                                 const char* gateway) {
  using namespace wirebird::client;
  // DPDK starts only once in a process, so the stack outlives its clients.
  static std::shared_ptr<own_stack> shared;
  static nic_settings opened;
  return guarded(client, [&] {
    require(nic != nullptr && ip != nullptr, "the NIC or its IP address is null");
    const nic_settings wanted{nic, ip, gateway != nullptr ? gateway : ""};
    if (!shared) {
      opened = wanted;
      shared = open_own_stack(wanted);
    }
    require(wanted == opened, "this process already uses another NIC, address or gateway");
    client->settings.open_tcp = [stack = shared](const server_url& to) {
      return stack->connect(to);
    };
    return WIREBIRD_OK;
  });
}
