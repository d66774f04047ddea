#include "control/commands/host/change.hh"

#include "control/commands/host/interface/state.hh"
#include "control/commands/host/inventory.hh"

#include <chrono>
#include <stdexcept>
#include <system_error>
#include <thread>

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace wirebird::commands::host {

namespace {

std::string driver_path(const std::string& driver) {
  return "/sys/bus/pci/drivers/" + driver;
}

/// returns: whether modprobe succeeded. Its own message goes to standard error.
bool modprobe(std::vector<std::string> words) {
  std::erase(words, "");
  words.insert(words.begin(), "/sbin/modprobe");
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  pid_t child = 0;
  int status = -1;
  return posix_spawn(&child, arguments[0], nullptr, nullptr, arguments.data(), environ) == 0 &&
         waitpid(child, &status, 0) == child && status == 0;
}

void bind_driver(const system_files& files, const std::string& address, const std::string& driver) {
  const std::string present = driver_of(files, address);
  if (present == driver) return;
  if (!present.empty()) files.write(driver_path(present) + "/unbind", address);
  if (!driver.empty()) files.write(driver_path(driver) + "/bind", address);
}

bool try_write(const system_files& files, const change& step) {
  try {
    files.write(step.target, step.value);
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

/// Some drivers register their interface after the bind has returned, and udev may rename it.
void configure_link(const system_files& files, const change& step) {
  constexpr int attempts = 100;
  for (int attempt = 0; attempt < attempts; ++attempt) {
    for (const std::string& name : read_nic(files, step.target).interfaces)
      if (const auto index = files.number("/sys/class/net/" + name + "/ifindex"))
        return restore_interface(files, *index, step.value);
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  throw std::runtime_error("the driver of " + step.target + " has created no interface");
}

}  // namespace

std::string command_of(const change& step) {
  const std::string target = shell_word(step.target);
  switch (step.what) {
    case change::kind::write:
    case change::kind::try_write:
    case change::kind::reserve_pages: return "echo " + shell_word(step.value) + " >" + target;
    case change::kind::load_module:
      return "modprobe " + target + (step.value.empty() ? "" : " " + shell_word(step.value));
    case change::kind::unload_module: return "modprobe -r " + target;
    case change::kind::configure_link:
      return "# restore the addresses, routes and settings of " + target;
    case change::kind::take_device:
    case change::kind::bind: break;
  }
  std::string command =
      "echo " + target + " >" + shell_word(pci_path(step.target) + "/driver/unbind");
  if (step.what == change::kind::take_device)
    command = "echo " + shell_word(step.value) + " >" +
              shell_word(pci_path(step.target) + "/driver_override") + "; " + command;
  if (!step.value.empty())
    command += "; echo " + target + " >" + shell_word(driver_path(step.value) + "/bind");
  return command;
}

std::vector<change> inverse_of(const system_files& files, const change& next) {
  if (next.what == change::kind::load_module)
    return {{change::kind::unload_module, next.target, ""}};
  if (next.what != change::kind::take_device) {
    const bool is_optional = next.what == change::kind::try_write;
    return {{is_optional ? next.what : change::kind::write, next.target, files.read(next.target)}};
  }
  // driver_override admits only the driver that it names, so it is restored before the bind.
  const pci_nic nic = read_nic(files, next.target);
  const std::string override_path = pci_path(nic.address) + "/driver_override";
  const std::string forced = files.read(override_path);
  std::vector<change> steps;
  if (files.is_live() && !nic.interfaces.empty())
    steps.push_back(
        {change::kind::configure_link, nic.address, save_interface(files, nic.interfaces.front())});
  steps.push_back({change::kind::bind, nic.address, nic.driver});
  steps.push_back({change::kind::write, override_path, forced == "(null)" ? "" : forced});
  return steps;
}

bool apply_change(const system_files& files, const change& step) {
  switch (step.what) {
    case change::kind::write: files.write(step.target, step.value); break;
    case change::kind::try_write: return try_write(files, step);
    case change::kind::reserve_pages:
      files.write(step.target, step.value);
      if (const std::string granted = files.read(step.target); granted != step.value)
        throw std::runtime_error("the kernel found memory for " + granted + " of " + step.value +
                                 " huge pages: free some memory, or use fewer --workers");
      break;
    case change::kind::load_module:
      if (files.is_live() && !modprobe({"--", step.target, step.value}))
        throw std::runtime_error("cannot load the kernel module " + step.target);
      break;
    case change::kind::unload_module:
      return !files.is_live() || modprobe({"-r", "--", step.target});
    case change::kind::take_device:
      files.write(pci_path(step.target) + "/driver_override", step.value);
      [[fallthrough]];
    case change::kind::bind: bind_driver(files, step.target, step.value); break;
    case change::kind::configure_link:
      if (files.is_live()) configure_link(files, step);
      break;
  }
  return true;
}

}  // namespace wirebird::commands::host
