#pragma once

#include "control/commands/host/system_files.hh"

#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::commands::host {

/// One step of `setup`. The step that reverts it is a change, too.
struct change {
  enum class kind : std::uint8_t {
    write,           ///< `value` to the file `target`
    try_write,       ///< the same, where the kernel may refuse: some IRQs cannot move
    reserve_pages,   ///< the same, where the kernel may grant fewer without an error
    load_module,     ///< `target`, with the parameter `value` unless that is empty
    unload_module,   ///< `target`, unless it is in use
    bind,            ///< the PCI device `target` to the driver `value`; empty: to none
    take_device,     ///< the same, for a driver that needs `driver_override`
    configure_link,  ///< gives the interface of the PCI device `target` the state `value`
  };
  kind what = kind::write;
  std::string target;
  std::string value;
};

/// The change as a shell command, or as a comment if there is no such command.
[[nodiscard]] std::string command_of(const change&);

/// The changes that restore the present state after `next`. Like all saved changes, they are
/// applied from the last to the first.
[[nodiscard]] std::vector<change> inverse_of(const system_files&, const change& next);

/// Modules and interfaces are left alone in a recorded tree. returns: false if the kernel refused
/// an optional change. Throws for other failures.
bool apply_change(const system_files&, const change&);

}  // namespace wirebird::commands::host
