#include "control/daemon/plane/network_view.hh"

#include "control/daemon/plane/memory_view.hh"

#include <algorithm>
#include <functional>
#include <iterator>

namespace wirebird::control {

namespace {

using protocol::plane::section_id;

void append_entries(std::vector<protocol::plane::network_entry>& to, const memory_view& memory,
                    section_id section, std::size_t worker, std::size_t count) {
  if (count == 0) return;
  std::ranges::copy(
      memory.ring_rows<protocol::plane::network_entry>(section, worker, count, count - 1),
      std::back_inserter(to));
}

void add_stack(std::vector<device_view>& devices, const memory_view& memory, std::size_t worker,
               bool with_lists) {
  const auto rows = memory.ring_rows<protocol::plane::device_row>(section_id::devices, worker);
  if (rows.empty()) return;
  const protocol::plane::device_row& row = rows.front();
  if (devices.empty() || devices.back().device.first_worker != row.first_worker) {
    devices.push_back({row});
  } else {
    devices.back().device.half_open += row.half_open;
    devices.back().device.time_wait += row.time_wait;
  }
  device_view& nic = devices.back();
  ++nic.workers;
  append_entries(nic.gateways, memory, section_id::gateways, worker, row.gateway_rows);
  if (with_lists)
    append_entries(nic.entries, memory, section_id::network_entries, worker, row.entry_rows);
}

}  // namespace

network_view network_view::read(const memory_view& memory, bool with_lists) {
  using protocol::plane::lossy_client_row;
  network_view made;
  std::vector<lossy_client_row>& clients = made.lossy_clients;
  for (std::size_t worker = 0; worker < memory.workers(); ++worker) {
    add_stack(made.devices, memory, worker, with_lists);
    for (const auto& row : memory.ring_rows<lossy_client_row>(section_id::lossy_clients, worker))
      if (row.cid != 0) clients.push_back(row);
  }
  // Two workers may report a client that has moved from one to the other.
  std::ranges::sort(clients, {}, &lossy_client_row::cid);
  clients.erase(std::ranges::unique(clients, {}, &lossy_client_row::cid).begin(), clients.end());
  std::ranges::stable_sort(clients, std::greater(), [](const lossy_client_row& one) {
    return std::max(one.incoming_percent, one.outgoing_percent);
  });
  return made;
}

}  // namespace wirebird::control
