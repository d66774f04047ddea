#pragma once

#include "control/keeper/commit/store_files.hh"

#include <functional>
#include <string>
#include <string_view>

/// Makes the update of a stream's or consumer's description atomic.
///
/// The engine replaces `meta.inf` and then its checksum `meta.sum`, each through a file that ends
/// with `.tmp`. It does not open a stream whose two files disagree, so a power cut between these
/// renames would hide all of its messages. The barrier therefore postpones the first rename until
/// both new files are on the disk. A cut then leaves one of three states:
///
/// - `meta.inf.tmp` exists, and both old files are in place.
/// - Only `meta.sum.tmp` exists. It is complete, and belongs to `meta.inf`.
/// - The update is complete.
///
/// These functions wait for the disk.
namespace wirebird::agent {

inline constexpr std::string_view new_description_name = "meta.inf.tmp";
inline constexpr std::string_view new_checksum_name = "meta.sum.tmp";

/// The engine is about to rename the new checksum in this directory. This carries out the postponed
/// rename, and removes new files that equal the old ones, which costs no sync. It can be repeated.
/// returns: whether the checksum still has to be renamed.
[[nodiscard]] bool prepare_description(const store_files&, std::string_view directory,
                                       const std::function<void(const std::string&)>& sync);

/// Finishes or discards the interrupted updates of a stream and its consumers.
/// requires: no engine runs.
void repair_descriptions(const store_files&, std::string_view stream);

}  // namespace wirebird::agent
