#pragma once

#include "control/commands/host/change.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <map>
#include <string>
#include <vector>

namespace wirebird::commands::host {

/// What `undo` has to do. It is a file in /run, so a reboot removes it together with the changes.
struct journal {
  std::vector<change> undo;  ///< applied from the last to the first
  /// By PCI address: the kernel showed them before it gave up the NIC.
  std::map<std::string, unsigned> receive_queues;
};

/// returns: an empty journal if there is no file. Throws if the file is damaged.
[[nodiscard]] journal read_journal(const system_files&);
/// Replaces the file atomically, or removes it if there is nothing to undo.
void write_journal(const system_files&, const journal&);

/// Keeps other runs of `setup` and `undo` out while it lives.
class journal_lock {
 public:
  /// Throws if another run holds the lock, or without the right to write.
  explicit journal_lock(const system_files&);
  journal_lock(const journal_lock&) = delete;
  journal_lock& operator=(const journal_lock&) = delete;

 private:
  owned_descriptor directory_;
};

}  // namespace wirebird::commands::host
