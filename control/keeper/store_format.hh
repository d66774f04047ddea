#pragma once

#include "control/config/engine/version.hh"

#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace wirebird::agent {

/// Checks, without changing a file, that this engine can open the store without losing anything. A
/// store has no version of its own, but each stream shows what wrote it:
///
/// - `msgs/index.db` exists since 2.10, and its second byte is the version of its format.
/// - `meta.inf` has the key `compression` since 2.10. Since 2.11 it names the API level that the
///   stream or consumer needs. In an encrypted store it cannot be read.
///
/// An older engine opens such a stream without an error, and ignores its compression or TTLs.
/// returns: why the engine must not start, or an empty text.
[[nodiscard]] std::string store_conflict(const std::filesystem::path& store,
                                         const config::engine_version&, unsigned api_level,
                                         bool is_clustered);

/// Notes the release that writes to the store, if the file system has extended attributes.
/// nats-server would delete a file in that directory.
void record_release(const std::filesystem::path& store, const config::engine_version&);
[[nodiscard]] std::optional<config::engine_version> recorded_release(
    const std::filesystem::path& store);

/// Whether the store has the directory of a stream that this process can see.
[[nodiscard]] bool has_streams(const std::filesystem::path& store);
/// The same for the logs of a cluster.
[[nodiscard]] bool has_raft_logs(const std::filesystem::path& store);

/// Removes the directories that a crash has left during the creation of a stream. They lack their
/// description and have no message. The engine skips them, but then fails its health check.
/// requires: no engine runs. returns: those directories.
[[nodiscard]] std::vector<std::filesystem::path> remove_unfinished_streams(
    const std::filesystem::path& store);

/// returns: the names of the accounts that have data in the store.
[[nodiscard]] std::vector<std::string> stored_accounts(const std::filesystem::path& store);

/// The Raft IDs of the servers that have the only replica of a memory stream. Such a stream has no
/// files, and an engine may not list it before Raft runs, so this reads the cluster's metadata. A
/// deleted stream counts until the engine has compacted that log.
/// returns: nothing if the metadata is encrypted or has an unknown format.
[[nodiscard]] std::optional<std::set<std::string>> memory_stream_owners(
    const std::filesystem::path& store);

}  // namespace wirebird::agent
