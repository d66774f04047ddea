#include "dataplane/port/eal.hh"

#include "dataplane/port/ethdev/redirect_import.hh"
#include "dataplane/port/main_lcore.hh"
#include "dataplane/port/memory.hh"
#include "dataplane/port/page_choice.hh"
#include "dataplane/port/signals_blocked.hh"

#include <cerrno>
#include <chrono>
#include <thread>
#include <tuple>

#include <glob.h>
#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_hypervisor.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

/// DPDK waits for each of its new threads in steps of 1 µs. A real-time thread has no timer slack,
/// so such a short sleep can end before the thread has left its CPU. Under SCHED_FIFO, a new thread
/// on the same CPU would then never run without the yield.
void yield_and_sleep(unsigned int microseconds) {
  std::this_thread::yield();
  std::this_thread::sleep_for(std::chrono::microseconds(microseconds));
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

std::vector<std::string> arguments_for(const eal_options& options, std::size_t memory_bytes,
                                       const page_choice& pages, const main_lcore& lcore) {
  const bool huge = pages.is_huge;
  std::string memory = "-m" + std::to_string(mebibytes(memory_bytes));
  if (pages.is_by_node) {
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
      lcore.argument(),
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
  if (!error.empty()) return std::unexpected(std::move(error));
  return made;
}

std::string eal::initialise(const eal_options& options) {
  const auto pages = choose_pages(options, {!options.no_huge && huge_pages_hold(options.huge_bytes),
                                            free_huge_bytes_by_node(), ordinary_memory()});
  if (!pages) return pages.error();
  memory_notice_ = pages->notice;
  const bool huge = pages->is_huge;
  const std::size_t bytes = huge ? options.huge_bytes : options.ordinary_bytes;
  // A build of DPDK that lacks this import keeps its own sleep, which is enough on most hosts.
  std::ignore = redirect_import("librte_eal.so", "rte_delay_us_sleep",
                                reinterpret_cast<void*>(&yield_and_sleep));
  int result = 0;
  {
    const main_lcore lcore(options, huge);
    arguments_ = arguments_for(options, bytes, *pages, lcore);
    for (std::string& argument : arguments_) argument_vector_.push_back(argument.data());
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
