// The machine around the NIC: its buses, its huge pages, its hypervisor and its IOMMU. DPDK itself
// starts without any of them.
#include "tests/nics/fake/device.hh"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <string_view>

#include <dlfcn.h>
#include <rte_dev.h>
#include <rte_eal.h>
#include <rte_hypervisor.h>
#include <rte_log.h>
#include <rte_malloc.h>
#include <rte_timer.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <unistd.h>

namespace wirebird::fake {

namespace {

template <typename Function>
Function* original(const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

/// The server's child processes need no NIC. A launcher such as Valgrind passes it on.
[[gnu::constructor]] void hide_from_children() {
  if (std::string_view(program_invocation_short_name).starts_with("wirebird"))
    unsetenv("LD_PRELOAD");
}

bool has_huge_pages() {
  return !setting("FAKE_NIC_HUGE_PAGES").empty();
}

/// Notes the first device that `given` allows. returns: arguments that work on this machine.
std::vector<std::string> without_hardware(std::span<char*> given, std::string& device) {
  std::vector<std::string> kept;
  for (const std::string_view argument : given) {
    if (argument.starts_with("--allow=")) {
      const std::string_view name =
          argument.substr(argument.starts_with("--allow=vmbus:") ? 14 : 8);
      if (device.empty())
        device = name.substr(0, name.find(','));
      else if (setting("FAKE_NIC_VF") != "no driver")
        fake::device::one().vf_name = name;
    } else if (argument == "--in-memory") {
      // With huge pages DPDK takes more memory when it needs more.
      kept.insert(kept.end(), {"--no-shconf", "--no-huge", "-m1024"});
    } else if (!argument.starts_with("--iova-mode") && argument != "--no-pci" &&
               !argument.starts_with("--socket-mem") &&
               !(argument.starts_with("-m") && has_huge_pages())) {
      kept.emplace_back(argument);
    }
  }
  kept.insert(kept.end(), {"--no-pci", "--iova-mode=va"});
  return kept;
}

void allocate_as_probe(const profile& is) {
  for (int queue = 0; is.probe_bytes_per_cpu > 0 && queue < std::min(get_nprocs_conf(), 16);
       ++queue)
    if (rte_malloc(nullptr, is.probe_bytes_per_cpu, 0) == nullptr)
      violation("DPDK has no memory for the probe");
}

int start_dpdk(std::span<char*> given) {
  std::string line = "arguments:";
  for (const char* const argument : given) line += std::string(" ") + argument;
  say(line);
  std::string allowed;
  static std::vector<std::string> arguments = without_hardware(given, allowed);
  static std::vector<char*> pointers;
  pointers.reserve(arguments.size());
  for (std::string& argument : arguments) pointers.push_back(argument.data());
  const int result = original<decltype(rte_eal_init)>("rte_eal_init")(
      static_cast<int>(pointers.size()), pointers.data());
  // As in rte_bus_probe, a driver's failure does not fail the start.
  if (const std::string error = setting("FAKE_NIC_PROBE_ERROR"); !error.empty()) {
    rte_log(RTE_LOG_ERR, RTE_LOGTYPE_EAL, "%s\n", error.c_str());
    rte_log(RTE_LOG_ERR, RTE_LOGTYPE_EAL, "Requested device %s cannot be used\n", allowed.c_str());
    return result;
  }
  device& nic = device::one();
  nic.bus_name = allowed;
  nic.plug_in();
  if (result >= 0) allocate_as_probe(nic.is);
  const auto has = [&line](const char* text) {
    return text != nullptr && line.find(text) != std::string::npos;
  };
  nic.attaches_buffers = has(nic.is.external_buffers_argument);
  // Without an IOMMU, DPDK chooses physical addresses unless an argument says otherwise.
  if (has("--iova-mode=pa") || (!setting("FAKE_NIC_NO_IOMMU").empty() && !has("--iova-mode=va")))
    nic.io_offset = std::uint64_t{1} << 48;
  return result;
}

}  // namespace

}  // namespace wirebird::fake

extern "C" {

int rte_eal_init(int count, char** arguments) {
  return wirebird::fake::start_dpdk({arguments, static_cast<std::size_t>(count)});
}

int get_nprocs_conf() noexcept {
  return wirebird::fake::number_in("FAKE_NIC_CPUS",
                                   wirebird::fake::original<int()>("get_nprocs_conf")());
}

void* mmap(void* at, size_t size, int protection, int flags, int file, off_t offset) noexcept {
  if ((flags & MAP_HUGETLB) != 0) {
    if (!wirebird::fake::has_huge_pages()) {
      errno = ENOMEM;
      return MAP_FAILED;
    }
    flags &= MAP_HUGETLB - 1;
  }
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  return reinterpret_cast<void*>(syscall(SYS_mmap, at, size, protection, flags, file, offset));
}

/// DPDK itself has to allocate its pools with virtual addresses, before the device starts.
rte_iova_mode rte_eal_iova_mode() {
  const wirebird::fake::device& nic = wirebird::fake::device::one();
  return nic.is_started && nic.io_offset != 0 ? RTE_IOVA_PA : RTE_IOVA_VA;
}

rte_hypervisor rte_hypervisor_get() {
  return wirebird::fake::setting("FAKE_NIC_PROFILE") == "netvsc" ? RTE_HYPERVISOR_HYPERV
                                                                 : RTE_HYPERVISOR_NONE;
}

const char* rte_dev_name(const rte_device* device) {
  const wirebird::fake::device& nic = wirebird::fake::device::one();
  if (static_cast<const void*>(device) == &nic) return nic.bus_name.c_str();
  return wirebird::fake::original<decltype(rte_dev_name)>("rte_dev_name")(device);
}

int rte_dev_dma_map(rte_device*, void* at, uint64_t io_address, size_t size) {
  if (!wirebird::fake::setting("FAKE_NIC_NO_DMA_MAP").empty()) {
    errno = ENOMEM;
    return -1;
  }
  if (io_address != reinterpret_cast<std::uintptr_t>(at))
    wirebird::fake::violation("memory is mapped at another IO address than its own");
  wirebird::fake::device::one().mapped_for_dma.emplace_back(static_cast<std::uint8_t*>(at), size);
  return 0;
}

int rte_dev_dma_unmap(rte_device*, void* at, uint64_t, size_t) {
  std::erase_if(wirebird::fake::device::one().mapped_for_dma,
                [at](wirebird::fake::view range) { return range.data() == at; });
  return 0;
}

int rte_timer_manage() {
  wirebird::fake::device& nic = wirebird::fake::device::one();
  if (nic.watchdog_fires.exchange(false)) nic.raise(RTE_ETH_EVENT_INTR_RESET);
  return 0;
}

}  // extern "C"
