#include "dataplane/port/queue_reserve.hh"

#include "dataplane/port/memory_plan.hh"
#include "dataplane/port/page_choice.hh"

#include <rte_malloc.h>

namespace wirebird::port {

result<> queue_reserve::add(const port_options& options) {
  for (const auto& [node, bytes] : queue_bytes_by_node(options)) {
    void* const block = rte_malloc_socket(nullptr, bytes, 0, node);
    if (block == nullptr)
      return std::unexpected(shown(options.nic) + " lacks " + memory_text(bytes) +
                             " for its queues" +
                             (node < 0 ? "" : " on NUMA node " + std::to_string(node)) +
                             ": reserve more huge pages, or use fewer workers or shorter rings");
    blocks_.emplace_back(block, rte_free);
  }
  return {};
}

}  // namespace wirebird::port
