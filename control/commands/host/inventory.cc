#include "control/commands/host/inventory.hh"

#include "control/os/cores_by_nic.hh"

#include <algorithm>
#include <cctype>
#include <stdexcept>
#include <utility>

namespace wirebird::commands::host {

namespace {

constexpr std::size_t workers_max = 64;

std::string shared_driver_of(const system_files& files, const pci_nic& nic) {
  if (nic.driver == "mlx4_core" || nic.driver == "mana") return nic.driver;
  return files.read(pci_path(nic.address) + "/vendor") == "0x15b3" ? "mlx5_core" : "";
}

/// Accepts what `--nic` and `lspci` show: `pci:0000:3b:00.0`, `3B:00.0`.
std::string full_address(std::string name) {
  if (name.starts_with("pci:")) name.erase(0, 4);
  for (char& each : name) each = static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
  return std::ranges::count(name, ':') == 1 ? "0000:" + name : name;
}

cpu_set threads_of_core(const system_files& files, unsigned cpu) {
  cpu_set threads = parse_cpus(files.read("/sys/devices/system/cpu/cpu" + std::to_string(cpu) +
                                          "/topology/thread_siblings_list"));
  threads.insert(cpu);
  return threads;
}

/// One thread of each core but the first. Throws if there are fewer than `count`.
std::vector<unsigned> worker_candidates(const system_files& files, const cpu_plan& plan,
                                        unsigned count) {
  std::vector<unsigned> cores;
  const cpu_set& usable = plan.isolated.empty() ? plan.online : plan.isolated;
  cpu_set seen;
  for (const unsigned cpu : usable) {
    if (!seen.contains(cpu)) cores.push_back(cpu);
    seen.merge(threads_of_core(files, cpu));
  }
  if (plan.isolated.empty() && cores.size() > 1) cores.erase(cores.begin());
  if (count > cores.size())
    throw std::runtime_error("--workers " + std::to_string(count) + ": this machine has " +
                             std::to_string(cores.size()) + " cores for workers");
  return cores;
}

cpu_set workers_of_only_device(const cpu_plan& plan, std::vector<unsigned> cores, unsigned count) {
  const std::optional<unsigned> node = plan.devices.front().node;
  std::ranges::stable_partition(
      cores, [&](unsigned cpu) { return plan.node_of(cpu) == node.value_or(0); });
  const auto is_remote = [&](unsigned cpu) { return node && plan.node_of(cpu) != *node; };
  if (count == 0 && !is_remote(cores.front())) std::erase_if(cores, is_remote);
  cores.resize(count != 0 ? count : std::min(cores.size(), workers_max));
  return {cores.begin(), cores.end()};
}

void divide_between_devices(cpu_plan& plan, const std::vector<unsigned>& cpus, std::size_t count) {
  struct located_cpu {
    unsigned number;
    unsigned node;
  };
  if ((count != 0 ? count : cpus.size()) < plan.devices.size())
    throw std::runtime_error("--separate: " + std::to_string(plan.devices.size()) +
                             " devices need at least as many workers, each with its own core");
  std::vector<located_cpu> cores;
  cores.reserve(cpus.size());
  for (const unsigned cpu : cpus) cores.push_back({cpu, plan.node_of(cpu)});
  std::ranges::stable_sort(cores, {}, &located_cpu::node);
  const auto taken =
      cores_by_nic(std::move(cores), plan.devices, count != 0 ? count : workers_max, count != 0);
  for (std::size_t i = 0; i < taken.size(); ++i)
    for (const located_cpu& cpu : taken[i]) plan.devices[i].workers.insert(cpu.number);
}

}  // namespace

bool pci_nic::is_in_user_space() const {
  return driver == "vfio-pci" || driver == "igb_uio" || driver == "uio_pci_generic";
}

std::string pci_path(const std::string& address) {
  return "/sys/bus/pci/devices/" + address;
}

std::string driver_of(const system_files& files, const std::string& address) {
  return files.link(pci_path(address) + "/driver").filename();
}

pci_nic read_nic(const system_files& files, const std::string& address) {
  const std::string device = pci_path(address);
  pci_nic nic;
  nic.address = address;
  nic.driver = driver_of(files, address);
  nic.shared_driver = shared_driver_of(files, nic);
  nic.node = files.number(device + "/numa_node");
  std::string net = device + "/net";
  // virtio has a bus of its own between the PCI device and the interface.
  if (const auto below = files.list(device, "virtio"); !below.empty())
    net = device + "/" + below.front() + "/net";
  nic.interfaces = files.list(net);
  if (!nic.interfaces.empty())
    nic.receive_queues = static_cast<unsigned>(
        files.list(net + "/" + nic.interfaces.front() + "/queues", "rx-").size());
  return nic;
}

bool is_nic(const system_files& files, const std::string& address) {
  return files.read(pci_path(address) + "/class").starts_with("0x0200");
}

std::vector<pci_nic> find_nics(const system_files& files, const std::vector<std::string>& names) {
  std::vector<pci_nic> all;
  std::string known;
  for (const std::string& address : files.list("/sys/bus/pci/devices")) {
    if (!is_nic(files, address)) continue;
    all.push_back(read_nic(files, address));
    known.append(" ").append(address);
  }
  std::vector<pci_nic> chosen;
  for (const std::string& name : names) {
    const auto found = std::ranges::find_if(all, [&name](const pci_nic& nic) {
      return nic.address == full_address(name) || std::ranges::count(nic.interfaces, name) > 0;
    });
    if (found == all.end())
      throw std::runtime_error(shell_word(name) + " is not a PCI NIC; this machine has" +
                               (known.empty() ? " none" : known));
    if (std::ranges::count(chosen, found->address, &pci_nic::address) == 0)
      chosen.push_back(*found);
  }
  if (!names.empty()) return chosen;
  if (std::ranges::any_of(all, &pci_nic::is_in_user_space))
    std::erase_if(all, [](const pci_nic& nic) { return !nic.is_in_user_space(); });
  return all;
}

nic_device device_of(const std::vector<pci_nic>& members) {
  nic_device device;
  for (const pci_nic& nic : members) device.members.push_back(nic.address);
  if (!members.empty()) device.node = members.front().node;
  return device;
}

const cpu_set& cpu_plan::workers_of(const pci_nic& nic) const {
  for (const nic_device& device : devices)
    if (std::ranges::count(device.members, nic.address) > 0) return device.workers;
  return workers;
}

unsigned cpu_plan::node_of(unsigned cpu) const {
  for (const auto& [node, cpus] : nodes)
    if (cpus.contains(cpu)) return node;
  return 0;
}

cpu_plan plan_cpus(const system_files& files, std::vector<nic_device> devices, const cpu_set& cores,
                   unsigned count) {
  cpu_plan plan;
  plan.online = parse_cpus(files.read("/sys/devices/system/cpu/online"));
  if (plan.online.empty())
    throw std::runtime_error("/sys/devices/system/cpu/online does not list any CPU");
  plan.isolated = parse_cpus(files.read("/sys/devices/system/cpu/isolated"));
  plan.isolated = without(plan.isolated, without(plan.isolated, plan.online));
  for (const unsigned node : parse_cpus(files.read("/sys/devices/system/node/online")))
    plan.nodes[node] =
        parse_cpus(files.read("/sys/devices/system/node/node" + std::to_string(node) + "/cpulist"));

  plan.devices = std::move(devices);
  if (const cpu_set missing = without(cores, plan.online); !missing.empty())
    throw std::runtime_error("--cores: CPU " + list_of(missing) + " is not online");
  if (plan.devices.size() == 1)
    plan.devices.front().workers =
        cores.empty() ? workers_of_only_device(plan, worker_candidates(files, plan, count), count)
                      : cores;
  else if (cores.empty())
    divide_between_devices(plan, worker_candidates(files, plan, count), count);
  else
    divide_between_devices(plan, {cores.begin(), cores.end()}, cores.size());
  for (const nic_device& device : plan.devices)
    plan.workers.insert(device.workers.begin(), device.workers.end());
  for (const unsigned cpu : plan.workers) plan.worker_cores.merge(threads_of_core(files, cpu));
  return plan;
}

}  // namespace wirebird::commands::host
