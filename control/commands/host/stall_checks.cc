// Settings that stall a worker or a NIC. `setup` leaves them alone, because they affect every
// program on the machine or depend on its hardware.
#include "control/commands/host/checks.hh"

#include <algorithm>
#include <cstdlib>

namespace wirebird::commands::host {

finding check_c_states(const machine& host) {
  constexpr std::uint32_t tolerated_us = 10;
  std::uint32_t longest_us = 0;
  cpu_set slow;
  std::string limits;
  for (const unsigned cpu : host.cpus.workers) {
    const std::string path = "/sys/devices/system/cpu/cpu" + std::to_string(cpu);
    const std::string limit_path = path + "/power/pm_qos_resume_latency_us";
    // In this file, "n/a" permits no latency, and 0 permits any.
    if (host.files.read(limit_path) == "n/a") continue;
    const std::uint32_t limit_us = host.files.number(limit_path).value_or(0);
    for (const std::string& name : host.files.list(path + "/cpuidle", "state")) {
      const std::string state = std::string(path).append("/cpuidle/").append(name);
      const std::uint32_t exit_us = host.files.number(state + "/latency").value_or(0);
      if (exit_us <= tolerated_us || (limit_us != 0 && exit_us > limit_us) ||
          host.files.number(state + "/disable") == 1U)
        continue;
      longest_us = std::max(longest_us, exit_us);
      if (slow.insert(cpu).second) limits.append(" ").append(std::to_string(cpu));
    }
  }
  if (slow.empty()) return {"c_states", result::pass, "no deep idle state is enabled"};
  return {"c_states", result::warn,
          "CPUs " + list_of(slow) + " take up to " + std::to_string(longest_us) + " us to wake",
          "for n in" + limits + "; do echo " + std::to_string(tolerated_us) +
              " >/sys/devices/system/cpu/cpu$n/power/pm_qos_resume_latency_us; done"};
}

finding check_numa_balancing(const machine& host) {
  if (host.files.number("/proc/sys/kernel/numa_balancing").value_or(0) == 0)
    return {"numa_balancing", result::pass, "off"};
  return {"numa_balancing", result::warn, "the kernel causes page faults to see who uses a page",
          "sysctl kernel.numa_balancing=0"};
}

finding check_swap(const machine& host) {
  // The first line is a heading.
  if (host.files.read("/proc/swaps").find('\n') == std::string::npos)
    return {"swap", result::pass, "none"};
  return {"swap", result::warn, "a worker may have to wait for memory that was swapped out",
          "swapoff -a"};
}

finding check_pcie_link(const machine& host, const pci_nic& nic) {
  // A virtual function uses the link of its physical function.
  std::string path = pci_path(nic.address);
  if (host.files.exists(path + "/physfn")) path += "/physfn";
  struct link {
    std::uint32_t lanes;
    std::string speed;  ///< such as "16.0"
    [[nodiscard]] double transfers() const { return lanes * std::strtod(speed.c_str(), nullptr); }
    [[nodiscard]] std::string text() const {
      return "x" + std::to_string(lanes) + " at " + speed + " GT/s";
    }
  };
  const auto read_link = [&](const std::string& which) {
    constexpr std::uint32_t lanes_max = 32;  // larger values mean "unknown"
    const std::uint32_t lanes = host.files.number(path + which + "_link_width").value_or(0);
    const std::string speed = host.files.read(path + which + "_link_speed");
    return link{lanes <= lanes_max ? lanes : 0,
                speed.substr(0, speed.find_first_not_of("0123456789."))};
  };
  const link current = read_link("/current");
  const link possible = read_link("/max");
  if (current.transfers() <= 0) return {"pcie_link", result::pass, "the NIC reports no PCIe link"};
  if (current.transfers() >= possible.transfers())
    return {"pcie_link", result::pass, current.text()};
  return {"pcie_link", result::warn, current.text() + ", but the NIC supports " + possible.text(),
          "lspci -tv  # move the NIC to a faster slot"};
}

}  // namespace wirebird::commands::host
