#include "dataplane/port/eal.hh"

#include "dataplane/port/memory.hh"
#include "dataplane/port/signals_blocked.hh"

#include <cerrno>

#include <glob.h>
#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_hypervisor.h>
#include <sched.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

std::size_t mebibytes(std::size_t bytes) {
  return (bytes + (1U << 20) - 1) >> 20;
}

std::string memory_text(std::size_t bytes) {
  return std::to_string(mebibytes(bytes)) + " MiB";
}

/// DPDK ties the main thread to its processors and gives the others to its own threads; naming all
/// that we may run on leaves both where they are. One lcore: DPDK starts no workers.
std::string lcores_argument() {
  cpu_set_t allowed;
  CPU_ZERO(&allowed);
  sched_getaffinity(0, sizeof(allowed), &allowed);
  std::string processors;
  for (std::size_t cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
    if (!CPU_ISSET(cpu, &allowed)) continue;
    if (!processors.empty()) processors += ',';
    processors += std::to_string(cpu);
  }
  return "--lcores=0@(" + processors + ")";
}

/// On Hyper-V this driver attaches to every NetVSC interface without a route, unasked. Naming a
/// driver that is not installed would end DPDK's start.
bool vdev_netvsc_adds_itself() {
  if (rte_hypervisor_get() != RTE_HYPERVISOR_HYPERV) return false;
  glob_t found{};
  const bool is_installed =
      glob(RTE_EAL_PMD_PATH "/librte_net_vdev_netvsc.so*", 0, nullptr, &found) == 0;
  globfree(&found);
  return is_installed;
}

std::string huge_pages_remedy(const eal_options& options) {
  const std::string pages = std::to_string((mebibytes(options.huge_bytes) + 1) / 2);
  return options.physical_reason + ", so it needs " + memory_text(options.huge_bytes) +
         " of free huge pages: " + (options.no_huge ? "leave out --no-huge, and " : "") +
         "reserve them with sysctl vm.nr_hugepages=" + pages + " or more";
}

std::vector<std::string> arguments_for(const eal_options& options, std::size_t memory_bytes,
                                       bool huge, bool by_node) {
  std::string memory = "-m" + std::to_string(mebibytes(memory_bytes));
  if (by_node) {
    memory = "--socket-mem=";
    for (const std::size_t bytes : options.node_bytes)
      memory += std::to_string(mebibytes(bytes)) + ",";
    memory.pop_back();
  }
  std::vector<std::string> arguments = {
      "wirebird",
      // Anonymous memory, no files, no second DPDK process; the latter two without huge pages.
      huge ? "--in-memory" : "--no-shconf",
      "--no-telemetry",  // no thread and no socket of its own
      "--file-prefix=wirebird-" + std::to_string(getpid()),
      lcores_argument(),
      memory,
  };
  // Only the devices that were asked for. Software needs no addresses but the process's own; what a
  // PCI device needs depends on how it is bound, and DPDK finds that out.
  for (const std::string& device : options.devices) arguments.push_back("--allow=" + device);
  if (!options.has_pci) arguments.emplace_back("--no-pci");
  if (options.devices.empty() || options.has_virtual_addresses)
    arguments.emplace_back("--iova-mode=va");
  if (!options.physical_reason.empty()) arguments.emplace_back("--iova-mode=pa");
  if (!options.wants_vdev_netvsc && vdev_netvsc_adds_itself())
    arguments.emplace_back("--vdev=net_vdev_netvsc,ignore=1");
  if (huge && options.shares_memory) arguments.emplace_back("--single-file-segments");
  if (!huge) arguments.emplace_back("--no-huge");
  if (options.debug_log) {
    arguments.emplace_back("--log-level=debug");
    arguments.emplace_back("--log-level=pmd.net.*:debug");
  } else {
    arguments.emplace_back("--log-level=error");
  }
  return arguments;
}

}  // namespace

result<std::unique_ptr<eal>> eal::start(const eal_options& options) {
  std::unique_ptr<eal> made(new eal(options));
  std::string error = made->initialise(options);
  if (!error.empty()) return error_result(std::move(error));
  return {std::move(made)};
}

std::string eal::initialise(const eal_options& options) {
  const bool huge = !options.no_huge && huge_pages_hold(options.huge_bytes);
  const std::size_t bytes = huge ? options.huge_bytes : options.ordinary_bytes;
  if (!huge && !options.physical_reason.empty()) return huge_pages_remedy(options);
  if (!huge && !options.no_huge)
    memory_notice_ = "no " + memory_text(options.huge_bytes) +
                     " of free huge pages (vm.nr_hugepages), so the port uses ordinary ones; "
                     "--no-huge says that this is meant";
  // DPDK reserves without asking and dies, or the kernel's out-of-memory killer ends some process.
  const std::optional<std::size_t> ordinary = ordinary_memory();
  if (!huge && ordinary && *ordinary < bytes)
    return "the port needs " + memory_text(bytes) + " of memory and " + memory_text(*ordinary) +
           " are available: use fewer workers";

  const bool by_node =
      huge && !options.node_bytes.empty() && nodes_have_huge_pages(options.node_bytes);
  if (huge && !options.node_bytes.empty() && !by_node)
    memory_notice_ =
        "the NUMA nodes of the workers have too few free huge pages, so frames may lie "
        "on others: /sys/devices/system/node/node*/hugepages";
  arguments_ = arguments_for(options, bytes, huge, by_node);
  for (std::string& argument : arguments_) argument_vector_.push_back(argument.data());
  int result = 0;
  {
    const signals_blocked around;
    result = rte_eal_init(static_cast<int>(argument_vector_.size()), argument_vector_.data());
  }
  started_ = result >= 0;
  // DPDK makes a directory for files that it was told not to write.
  rmdir(rte_eal_get_runtime_dir());
  if (started_) return {};
  if (rte_errno == EALREADY) return "DPDK was started before in this process and cannot be again";

  std::string cause = log_.last_line();
  if (cause.empty()) cause = rte_strerror(rte_errno);
  std::string sentence = "DPDK did not start with " + memory_text(bytes) +
                         (huge ? " of huge pages" : " of memory") + ": " + cause;
  if (!options.physical_reason.empty())
    sentence += "; " + options.physical_reason + ", which needs CAP_SYS_ADMIN at the start";
  else if (huge)
    sentence += "; --no-huge does without them";
  return sentence;
}

eal::~eal() {
  if (started_) rte_eal_cleanup();
}

}  // namespace wirebird::port
