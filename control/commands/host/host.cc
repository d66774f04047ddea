// wirebird host check|setup|undo
#include "control/commands/command_line.hh"
#include "control/commands/commands.hh"
#include "control/commands/host/checks.hh"
#include "control/commands/host/journal.hh"
#include "control/commands/host/users.hh"
#include "protocol/spelling.hh"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <iterator>
#include <optional>
#include <utility>

#include <boost/json/serialize.hpp>

namespace wirebird::commands::host {

namespace {

constexpr std::string_view af_xdp_prefix = "af_xdp:";
constexpr std::string_view setup_words = "wirebird host setup";

struct settings {
  std::string root = "/";
  std::string cores;
  int workers = 0;
  int mtu = 0;
  bool lro = false;
  bool are_separate = false;
  bool as_json = false;
  bool is_dry_run = false;
  bool is_forced = false;
  bool allows_no_iommu = false;
  bool allows_no_ddp = false;
  std::vector<std::string> nics;
};

void print_line(const std::string& line) {
  std::puts(line.c_str());
  std::fflush(stdout);
}

/// For --separate: each name is a device, and `A+B` is a bond. Appends all members to `nics`.
std::vector<nic_device> find_separate_devices(const system_files& files,
                                              const std::vector<std::string>& names,
                                              std::vector<pci_nic>& nics) {
  if (names.empty()) throw failure("--separate needs the names of the NICs", exit_usage);
  std::vector<nic_device> devices;
  for (const std::string& name : names) {
    std::vector<std::string> parts(1);
    for (const char each : name) {
      if (each == '+')
        parts.emplace_back();
      else
        parts.back() += each;
    }
    const std::vector<pci_nic> members = find_nics(files, parts);
    for (const pci_nic& nic : members) {
      if (std::ranges::count(nics, nic.address, &pci_nic::address) > 0)
        throw failure("--separate: " + nic.address + " is named twice", exit_usage);
      nics.push_back(nic);
    }
    devices.push_back(device_of(members));
  }
  return devices;
}

machine read_machine(const system_files& files, const settings& given) {
  const cpu_set cores = parse_cpus(given.cores);
  if (cores.empty() && !given.cores.empty())
    throw wrong_value("--cores takes a list of CPUs such as 2,4-7", given.cores);
  if (given.workers < 0 ||
      (given.workers > 0 && !cores.empty() && std::cmp_not_equal(given.workers, cores.size())))
    throw wrong_value("--workers takes a positive number that agrees with --cores",
                      std::to_string(given.workers));
  if (given.mtu != 0 && (given.mtu < 576 || given.mtu > 9216))
    throw wrong_value("--mtu takes a number from 576 to 9216", std::to_string(given.mtu));
  machine host{files, {}, {}, given.allows_no_iommu, ""};
  std::vector<nic_device> devices;
  if (given.are_separate) {
    devices = find_separate_devices(files, given.nics, host.nics);
  } else {
    host.nics = find_nics(files, given.nics);
    devices.push_back(device_of(host.nics));
  }
  host.cpus = plan_cpus(files, std::move(devices), cores, static_cast<unsigned>(given.workers));
  host.is_ambiguous =
      given.nics.empty() && host.nics.size() > 1 && !host.nics.front().is_in_user_space();
  host.mtu = static_cast<std::uint32_t>(given.mtu);
  host.lro = given.lro;
  host.allows_no_ddp = given.allows_no_ddp;
  journal earlier = read_journal(files);
  for (pci_nic& nic : host.nics)
    if (nic.receive_queues == 0) nic.receive_queues = earlier.receive_queues[nic.address];
  if (!cores.empty()) host.setup_options += " --cores " + list_of(cores);
  if (given.workers > 0) host.setup_options += " --workers " + std::to_string(given.workers);
  if (given.mtu != 0) host.setup_options += " --mtu " + std::to_string(given.mtu);
  if (given.lro) host.setup_options += " --lro";
  if (given.allows_no_iommu) host.setup_options += " --no-iommu";
  if (given.allows_no_ddp) host.setup_options += " --no-ddp";
  if (given.is_dry_run) host.setup_options += " --dry-run";
  return host;
}

/// The NICs come last, because a connection to this machine may not survive their changes.
std::vector<finding> findings_of(const machine& host, settings given) {
  std::vector<finding> all = check_cpus_and_memory(host);
  if (!host.is_ambiguous) {
    std::ranges::move(check_nics(host), std::back_inserter(all));
    return all;
  }
  for (const pci_nic& nic : host.nics) {
    given.nics = {nic.address};
    std::ranges::move(check_nics(read_machine(host.files, given)), std::back_inserter(all));
  }
  return all;
}

void print_finding(const finding& one, bool as_json) {
  constexpr std::array names{"pass", "warn", "fail"};
  const char* const status = names.at(static_cast<std::size_t>(one.status));
  if (as_json) {
    boost::json::object object{{"check", one.check}, {"status", status}, {"detail", one.detail}};
    if (!one.nic.empty()) object["nic"] = one.nic;
    if (!one.fix.empty()) object["fix"] = one.fix;
    return print_line(boost::json::serialize(object));
  }
  const std::string detail = one.nic.empty() ? one.detail : one.nic + ": " + one.detail;
  std::printf("%s  %-14s  %s\n", status, one.check.c_str(), detail.c_str());
  if (!one.fix.empty()) std::printf("%22s%s\n", "fix: ", one.fix.c_str());
}

/// `wirebird host setup` would also take the NIC from the kernel, so this names only the steps that
/// the finding needs.
void replace_setup_with_steps(finding& one) {
  const std::size_t setup = one.fix.find(setup_words);
  if (setup == one.fix.npos) return;
  std::string steps;
  for (const change& step : one.changes)
    steps.append(steps.empty() ? "" : "; ").append(command_of(step));
  one.fix.erase(setup).append(steps.empty() ? "true" : steps);
}

/// AF_XDP needs neither an IOMMU nor another driver, and huge pages only for `zero_copy`.
std::vector<finding> findings_for_af_xdp(const system_files& files, settings given) {
  if (given.nics.size() > 1) throw failure("af_xdp: takes one interface", exit_usage);
  const std::string spec = given.nics.front().substr(af_xdp_prefix.size());
  const std::string name = spec.substr(0, spec.find(','));
  given.nics.clear();
  given.are_separate = false;
  std::vector<finding> all = check_cpus_and_memory(read_machine(files, given));
  for (finding& one : all) {
    if (one.check == "huge_pages" && spec.find(",zero_copy") == spec.npos)
      one = {one.check, result::pass, "AF_XDP needs them only for zero_copy"};
    else if (one.check == "huge_pages" && one.status == result::warn)
      one.status = result::fail;
    replace_setup_with_steps(one);
  }
  if (std::ranges::count(files.list("/sys/class/net"), name) > 0)
    all.push_back({"driver", result::pass, "AF_XDP uses the kernel's driver"});
  else
    all.push_back({"driver", result::fail, "there is no interface " + shell_word(name), "ip link"});
  return all;
}

/// Unless a PCI NIC is named or already bound for DPDK, the server may use another transport.
std::vector<finding> findings_for_transport(const system_files& files, const settings& given) {
  if (!given.nics.empty() && given.nics.front().starts_with(af_xdp_prefix))
    return findings_for_af_xdp(files, given);
  const machine host = read_machine(files, given);
  std::vector<finding> all = findings_of(host, given);
  std::ranges::move(check_dial_ports(host), std::back_inserter(all));
  if (!given.nics.empty() || std::ranges::any_of(host.nics, &pci_nic::is_in_user_space)) return all;
  for (finding& one : all) {
    if (one.nic.empty())
      replace_setup_with_steps(one);
    else if (one.fix.starts_with(setup_words))
      one.fix.replace(0, setup_words.size(), "wirebird host check");
    if (one.status != result::fail) continue;
    one.status = result::warn;
    one.detail += " (matters only for --nic pci:)";
  }
  return all;
}

int run_check(const system_files& files, const settings& given) {
  const std::vector<finding> all = findings_for_transport(files, given);
  for (const finding& one : all) print_finding(one, given.as_json);
  return std::ranges::count(all, result::fail, &finding::status) > 0 ? exit_failure : exit_done;
}

void refuse_if_in_use(const system_files& files, const change& step, const settings& given) {
  const bool moves_nic = step.what == change::kind::take_device || step.what == change::kind::bind;
  if (!moves_nic || given.is_forced || driver_of(files, step.target) == step.value) return;
  if (const std::string user = user_of(files, read_nic(files, step.target)); !user.empty())
    throw failure(user + "; nothing was changed. --force takes the NIC anyway");
}

/// Unloading a driver would take it from all devices, also from those that others have bound since.
/// `leaving`: changes that a dry run has not applied. returns: a comment if the module must stay.
std::string reason_to_keep(const system_files& files, const change& step,
                           const std::vector<change>& leaving = {}) {
  if (step.what != change::kind::unload_module) return "";
  for (const std::string& address : files.list("/sys/bus/pci/devices")) {
    const auto moves_it = [&address](const change& other) {
      return other.what == change::kind::bind && other.target == address;
    };
    if (driver_of(files, address) == step.target && std::ranges::none_of(leaving, moves_it))
      return "# " + shell_word(step.target) + " stays loaded for " + shell_word(address);
  }
  return "";
}

void apply_and_print(const system_files& files, const change& step) {
  if (const std::string reason = reason_to_keep(files, step); !reason.empty())
    return print_line(reason);
  const bool is_applied = apply_change(files, step);
  print_line(command_of(step) + (is_applied ? "" : "  # the kernel refused this"));
}

/// Applies and removes the journal's changes from index `first` on. One that fails stays in the
/// journal for another attempt. returns: whether none failed.
bool revert(const system_files& files, journal& saved, std::size_t first) {
  for (std::size_t index = saved.undo.size(); index-- > first;) {
    try {
      apply_and_print(files, saved.undo[index]);
      saved.undo.erase(saved.undo.begin() + static_cast<std::ptrdiff_t>(index));
      write_journal(files, saved);
    } catch (const std::exception& why) {
      std::fprintf(stderr, "wirebird: %s\n", why.what());
    }
  }
  return saved.undo.size() == first;
}

/// The journal is written before each change, so `undo` also works after an interruption.
void apply_all(const machine& host, const std::vector<change>& steps) {
  journal saved = read_journal(host.files);
  const std::size_t first = saved.undo.size();
  for (const pci_nic& nic : host.nics) saved.receive_queues[nic.address] = nic.receive_queues;
  try {
    for (const change& step : steps) {
      const bool writes =
          step.what == change::kind::write || step.what == change::kind::reserve_pages;
      if (writes && !host.files.exists(step.target))
        throw failure("this kernel has no " + step.target);
      std::ranges::move(inverse_of(host.files, step), std::back_inserter(saved.undo));
      write_journal(host.files, saved);
      apply_and_print(host.files, step);
    }
  } catch (const std::exception& why) {
    print_line("# reverting after an error");
    const bool is_reverted = revert(host.files, saved, first);
    throw failure(std::string(why.what()) + (is_reverted ? "; all changes were reverted"
                                                         : "; wirebird host undo tries again"));
  }
}

int run_setup(const system_files& files, const settings& given) {
  const machine host = read_machine(files, given);
  if (host.is_ambiguous)
    throw failure("name the NIC to set up; wirebird host check lists them", exit_usage);
  const std::vector<finding> all = findings_of(host, given);
  std::vector<change> steps;
  for (const finding& one : all) {
    if (one.status == result::fail && one.changes.empty()) {
      // A dry run suggests no command that changes the machine.
      const bool may_suggest = !given.is_dry_run || one.fix.starts_with("wirebird host ");
      throw failure(one.check + ": " + one.detail + "; nothing was changed. First run: " +
                    (may_suggest ? one.fix : host.check_command()));
    }
    for (const change& step : one.changes) {
      refuse_if_in_use(files, step, given);
      const auto is_same = [&step](const change& other) { return other.target == step.target; };
      if (std::ranges::none_of(steps, is_same)) steps.push_back(step);
    }
  }
  if (given.is_dry_run)
    for (const change& step : steps) print_line(command_of(step));
  else
    apply_all(host, steps);
  if (steps.empty()) print_line("# nothing to change");
  for (const finding& one : all)
    if (one.status == result::warn && one.changes.empty())
      print_line("# setup does not change " + one.check + ": " + one.detail);
  return exit_done;
}

int run_undo(const system_files& files, const settings& given) {
  journal saved = read_journal(files);
  if (saved.undo.empty()) print_line("# nothing to undo");
  for (const change& step : saved.undo) refuse_if_in_use(files, step, given);
  if (!given.is_dry_run) return revert(files, saved, 0) ? exit_done : exit_failure;
  std::for_each(saved.undo.rbegin(), saved.undo.rend(), [&](const change& step) {
    const std::string reason = reason_to_keep(files, step, saved.undo);
    print_line(reason.empty() ? command_of(step) : reason);
  });
  return exit_done;
}

}  // namespace

}  // namespace wirebird::commands::host

namespace wirebird::commands {

int manage_host(const std::vector<std::string>& arguments) {
  host::settings given;
  command_line line(
      "host check|setup|undo [NIC...]",
      "Prepares this machine for --nic pci:ADDRESS. A NIC is a PCI address or an interface.\n"
      "check reports pass, warn or fail, with a command that fixes it, and exits with 1 on a "
      "fail.\n"
      "It also takes af_xdp:INTERFACE. Without a NIC, what only pci: needs is a warning.\n"
      "setup makes the changes that need no reboot; they last until the next one.\n"
      "undo reverts them, and gives the NIC its driver, addresses, routes and settings back.");
  line.add("workers", value_of(given.workers, "COUNT"), "the server's --workers");
  line.add("cores", value_of(given.cores, "LIST"), "the server's --cores");
  line.add("mtu", value_of(given.mtu, "BYTES"), "mtu= in the server's --nic; default: up to 9001");
  line.add("lro", given.lro, "the server's --nic has lro");
  line.add("separate", given.are_separate, "each NIC, or bond A+B, is a --nic of its own");
  line.add("json", given.as_json, "check: print one JSON object per line");
  line.add("dry-run", given.is_dry_run, "setup, undo: only print the changes");
  line.add("force", given.is_forced, "setup, undo: take a NIC that is in use, even by SSH");
  line.add("no-iommu", given.allows_no_iommu, "go on without an IOMMU: the NIC can write anywhere");
  line.add("no-ddp", given.allows_no_ddp, "go on without the DDP package of an Intel E810");
  line.add("root", value_of(given.root, "DIRECTORY"), "use the recorded sys and proc in it");
  const std::vector<std::string> words = line.parse(arguments, 1, SIZE_MAX);
  const std::string& action = words.front();
  given.nics.assign(words.begin() + 1, words.end());
  if (action != "check" && action != "setup" && action != "undo") {
    const failure wrong = wrong_value("usage: wirebird host check|setup|undo [NIC...]", action);
    throw failure(wrong.what() + protocol::spelling_hint(action, "check setup undo"), exit_usage);
  }
  if (action == "undo" && !given.nics.empty())
    throw failure("undo reverts all changes and takes no NIC", exit_usage);
  if (action != "check" && given.as_json) throw failure("--json is for check", exit_usage);

  const host::system_files files(given.root);
  if (action == "check") return host::run_check(files, given);
  std::optional<host::journal_lock> lock;
  if (!given.is_dry_run) lock.emplace(files);
  std::signal(SIGHUP, SIG_IGN);  // the terminal may depend on the NIC
  return action == "setup" ? host::run_setup(files, given) : host::run_undo(files, given);
}

}  // namespace wirebird::commands
