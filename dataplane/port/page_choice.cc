#include "dataplane/port/page_choice.hh"

#include <algorithm>
#include <numeric>
#include <span>

namespace wirebird::port {

namespace {

/// Such as `NUMA node 1 lacks 32 MiB`, if `tested` exceeds what a node has; else empty. The amount
/// refers to `wanted`.
std::string shortage_of_nodes(std::span<const std::size_t> tested,
                              std::span<const std::size_t> wanted,
                              std::span<const std::size_t> free) {
  std::string text;
  for (std::size_t node = 0; node < tested.size(); ++node) {
    const std::size_t there = node < free.size() ? free[node] : 0;
    if (there >= tested[node]) continue;
    const std::size_t needed = std::max(tested[node], node < wanted.size() ? wanted[node] : 0);
    text.append(text.empty() ? "" : " and ")
        .append("NUMA node " + std::to_string(node) + " lacks " + memory_text(needed - there));
  }
  return text;
}

/// Why huge pages cannot be used although the machine as a whole has enough; or empty.
std::string shortage_beside_nics(const eal_options& options, const free_memory& free) {
  // Otherwise the kernel makes pages on demand, and sysfs says nothing about their nodes.
  if (std::reduce(free.huge_by_node.begin(), free.huge_by_node.end()) < options.huge_bytes)
    return {};
  const std::string nodes =
      shortage_of_nodes(options.nic_node_bytes, options.node_bytes, free.huge_by_node);
  if (nodes.empty()) return {};
  return nodes +
         " of free huge pages for the queues of its NIC (wirebird host setup reserves them)";
}

/// Such as `; 40 MiB are missing`. Empty if the pages are free, and a limit withholds them.
std::string missing_huge_pages(const eal_options& options, const free_memory& free) {
  const std::size_t there = std::reduce(free.huge_by_node.begin(), free.huge_by_node.end());
  if (there >= options.huge_bytes) return {};
  return "; " + memory_text(options.huge_bytes - there) + " are missing";
}

std::string huge_pages_remedy(const eal_options& options, const free_memory& free) {
  const std::string pages = std::to_string((mebibytes(options.huge_bytes) + 1) / 2);
  return options.physical_reason + ", so it needs " + memory_text(options.huge_bytes) +
         " of free huge pages: " + (options.no_huge ? "leave out --no-huge, and " : "") +
         "reserve them with sysctl vm.nr_hugepages=" + pages + " or more" +
         missing_huge_pages(options, free);
}

page_choice huge_pages(const eal_options& options, const free_memory& free) {
  if (options.node_bytes.size() <= 1) return {true, false, {}};
  const std::string nodes =
      shortage_of_nodes(options.node_bytes, options.node_bytes, free.huge_by_node);
  if (nodes.empty()) return {true, true, {}};
  return {true, false,
          nodes +
              " of free huge pages, so frames may lie on other nodes than their workers: "
              "/sys/devices/system/node/node*/hugepages"};
}

}  // namespace

std::string memory_text(std::size_t bytes) {
  return std::to_string(mebibytes(bytes)) + " MiB";
}

result<page_choice> choose_pages(const eal_options& options, const free_memory& free) {
  const bool has_enough = !options.no_huge && free.has_huge_bytes;
  const std::string beside_nics = has_enough ? shortage_beside_nics(options, free) : "";
  if (has_enough && beside_nics.empty()) return huge_pages(options, free);
  if (!options.physical_reason.empty())
    return std::unexpected(has_enough ? options.physical_reason +
                                            ", so it needs huge pages: " + beside_nics
                                      : huge_pages_remedy(options, free));
  // DPDK reserves without asking and dies, or the kernel's out-of-memory killer ends some process.
  if (free.ordinary && *free.ordinary < options.ordinary_bytes)
    return std::unexpected(memory_text(options.ordinary_bytes - *free.ordinary) +
                           " are missing, because the port needs " +
                           memory_text(options.ordinary_bytes) + " of memory and " +
                           memory_text(*free.ordinary) + " are available: use fewer workers");
  page_choice ordinary;
  if (!options.no_huge)
    ordinary.notice =
        (has_enough ? beside_nics
                    : "no " + memory_text(options.huge_bytes) + " of free huge pages " +
                          "(vm.nr_hugepages" + missing_huge_pages(options, free) + ")") +
        ", so the port uses ordinary ones; --no-huge says that this is meant";
  return ordinary;
}

}  // namespace wirebird::port
