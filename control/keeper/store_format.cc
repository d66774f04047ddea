#include "control/keeper/store_format.hh"

#include "dataplane/s2/block.hh"
#include "dataplane/s2/little_endian.hh"
#include "protocol/json_reader.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <fstream>
#include <string_view>
#include <system_error>
#include <vector>

#include <sys/xattr.h>

namespace wirebird::agent {

namespace {

using config::engine_version;
using std::filesystem::path;

constexpr const char* release_attribute = "user.wirebird.engine";
constexpr char index_magic = 11;
/// The oldest release that reads each version of `index.db`, from version 1 on.
constexpr std::array<engine_version, 4> index_readers{{{2, 10}, {2, 11}, {2, 12}, {2, 14}}};
/// The oldest release with each API level, from level 1 on.
constexpr std::array<engine_version, 5> level_releases{
    {{2, 11}, {2, 12}, {2, 12, 5}, {2, 14}, {2, 15}}};
/// What a later format than those needs at least: even a patch release may bring one.
constexpr engine_version unknown_release{config::newest_known_engine.major,
                                         config::newest_known_engine.minor,
                                         config::newest_known_engine.patch + 1};
constexpr std::size_t metadata_bytes_max = std::size_t{16} << 20;
constexpr std::size_t assignments_bytes_max = std::size_t{64} << 20;

struct store_needs {
  engine_version release{};
  unsigned api_level = 0;

  /// A patch release of an older series may also have the level.
  [[nodiscard]] engine_version known_release() const;
  void add(const store_needs& other) {
    release = std::max(release, other.release);
    api_level = std::max(api_level, other.api_level);
  }
};

std::vector<path> entries_of(const path& directory) {
  std::vector<path> all;
  std::error_code error;
  for (std::filesystem::directory_iterator each(directory, error), end; each != end;
       each.increment(error))
    all.push_back(each->path());
  return all;
}

std::string beginning_of(const path& file, std::size_t bytes) {
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(file, error);  // fails for a FIFO
  if (error) return "";
  std::string text(std::min<std::uintmax_t>(size, bytes), '\0');
  std::ifstream(file, std::ios::binary).read(text.data(), std::ssize(text));
  return text;
}

template <std::size_t Count>
engine_version release_for(const std::array<engine_version, Count>& known, unsigned number) {
  if (number == 0) return {};
  return number <= Count ? known[number - 1] : unknown_release;
}

engine_version store_needs::known_release() const {
  return std::max(release, release_for(level_releases, api_level));
}

/// 2.10 stores any metadata that a client sends, also a level. So the level counts only beside a
/// field that 2.10 does not know: each stream has one, and each consumer that needs a level.
store_needs needed_by_metadata(const path& directory) {
  std::string level_text;
  std::string compression;
  std::string ack_policy;
  std::string pause;
  std::string priority_policy;
  std::vector<std::string> priority_groups;
  std::int64_t priority_timeout = 0;
  const std::array level_member{protocol::json_member{"_nats.req.level", &level_text}};
  const protocol::json_members metadata{level_member};
  const std::string text = beginning_of(directory / "meta.inf", metadata_bytes_max);
  const std::array<protocol::json_member, 7> members{{{"metadata", &metadata},
                                                      {"compression", &compression},
                                                      {"ack_policy", &ack_policy},
                                                      {"pause_until", &pause},
                                                      {"priority_policy", &priority_policy},
                                                      {"priority_groups", &priority_groups},
                                                      {"priority_timeout", &priority_timeout}}};
  if (!protocol::read_json_object(text, members)) return {};
  // A client's metadata cannot look like this, since its values are strings.
  const bool is_new_stream = text.find(R"("allow_msg_ttl":true)") != text.npos ||
                             text.find(R"("allow_msg_ttl":false)") != text.npos;
  const bool is_new_consumer = !pause.empty() || !priority_policy.empty() ||
                               !priority_groups.empty() || priority_timeout != 0 ||
                               ack_policy == "flow_control";
  unsigned level = 0;
  if (is_new_stream || is_new_consumer)
    std::from_chars(level_text.data(), level_text.data() + level_text.size(), level);
  if (level > 0) return {{}, level};
  return {compression.empty() ? engine_version{} : engine_version{2, 10}};
}

/// `directory`: of a stream or of a Raft log.
store_needs needed_by(const path& directory) {
  store_needs needed = needed_by_metadata(directory);
  for (const path& consumer : entries_of(directory / "obs"))
    needed.add(needed_by_metadata(consumer));
  const std::string index = beginning_of(directory / "msgs/index.db", 2);
  if (index.size() < 2) return needed;
  std::error_code error;
  const bool is_readable =
      index[0] == index_magic && !std::filesystem::exists(directory / "meta.key", error);
  needed.add({release_for(index_readers, is_readable ? static_cast<unsigned char>(index[1]) : 1)});
  return needed;
}

/// A snapshot has a term, an index, the size of the peer list, that list, an S2 block with the
/// assignments if there are any, and a checksum. returns: their JSON; nothing for another format.
std::optional<std::vector<std::uint8_t>> assignments_in(byte_view snapshot) {
  constexpr std::size_t size_offset = 16;
  constexpr std::size_t peers_offset = 20;
  constexpr std::size_t hash_bytes = 8;
  if (snapshot.size() < peers_offset) return std::nullopt;
  const std::size_t start =
      peers_offset + s2::load_le(&snapshot[size_offset], peers_offset - size_offset);
  if (snapshot.size() < start + hash_bytes) return std::nullopt;
  byte_view block = snapshot.subspan(start, snapshot.size() - start - hash_bytes);
  if (block.empty()) return std::vector<std::uint8_t>();
  const auto size = s2::take_decoded_size(block);
  if (!size || *size > assignments_bytes_max) return std::nullopt;
  std::vector<std::uint8_t> decoded(*size);
  if (!s2::decode_elements(block, decoded)) return std::nullopt;
  return decoded;
}

/// Finds each `"group":{"name":"S-...","peers":["ID"],"store":"memory"`.
void add_memory_stream_owners(std::string_view text, std::set<std::string>& owners) {
  const auto skip_past = [&text](std::string_view mark) {
    const std::size_t found = text.find(mark);
    if (found == std::string_view::npos) return false;
    text.remove_prefix(found + mark.size());
    return true;
  };
  while (skip_past(R"("group":{"name":"S-)") && skip_past(R"("peers":[")")) {
    const std::string_view id = text.substr(0, text.find('"'));
    if (text.substr(id.size()).starts_with(R"("],"store":"memory")")) owners.emplace(id);
  }
}

/// `kind`: the name of a directory in each account.
bool has_entry_in(const path& store, const char* kind) {
  return std::ranges::any_of(entries_of(store), [kind](const path& account) {
    return !entries_of(account / kind).empty();
  });
}

bool is_missing_or_empty(const path& file) {
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(file, error);
  return error ? error == std::errc::no_such_file_or_directory : size == 0;
}

/// What cannot be read, and what a symbolic link leads to, may hold messages.
bool may_hold_messages(const path& stream) {
  std::error_code error;
  if (!std::filesystem::is_directory(std::filesystem::symlink_status(stream, error))) return true;
  for (std::filesystem::recursive_directory_iterator each(stream, error), end; each != end;
       each.increment(error))
    if (each->is_symlink(error) ||
        (each->path().extension() == ".blk" && !is_missing_or_empty(*each)))
      return true;
  return static_cast<bool>(error);
}

}  // namespace

std::string store_conflict(const path& store, const engine_version& engine, unsigned api_level,
                           bool is_clustered) {
  path some_stream;
  path newest;
  store_needs needed;
  for (const path& account : entries_of(store))
    for (const bool is_log : {false, true})
      for (const path& each : entries_of(account / (is_log ? "_js_" : "streams"))) {
        if (!is_log) some_stream = each;
        const store_needs own = needed_by(each);
        if (own.known_release() > needed.known_release() ||
            (own.known_release() == needed.known_release() && own.api_level > needed.api_level))
          newest = each;
        needed.add(own);
      }
  if (needed.release > engine || needed.api_level > api_level)
    return "nats-server " + engine.text() + " is too old for this store: " + newest.string() +
           " needs " +
           (needed.known_release() > engine ? needed.known_release().text()
                                            : "API level " + std::to_string(needed.api_level)) +
           " or later. Name such a program with jetstream_engine";
  if (is_clustered && !has_raft_logs(store) && !some_stream.empty())
    return "a server without a cluster wrote " + some_stream.string() +
           ", and a clustered engine would delete it as an orphan. Remove the cluster's port, or "
           "back the streams up and restore them into a cluster with an empty store";
  return "";
}

void record_release(const path& store, const engine_version& engine) {
  const std::string text = engine.text();
  setxattr(store.c_str(), release_attribute, text.data(), text.size(), 0);
}

std::optional<engine_version> recorded_release(const path& store) {
  std::array<char, 64> text{};
  const ssize_t size = getxattr(store.c_str(), release_attribute, text.data(), text.size());
  if (size <= 0) return std::nullopt;
  return engine_version::parse({text.data(), static_cast<std::size_t>(size)});
}

bool has_streams(const path& store) {
  return has_entry_in(store, "streams");
}

bool has_raft_logs(const path& store) {
  return has_entry_in(store, "_js_");
}

std::vector<path> remove_unfinished_streams(const path& store) {
  std::vector<path> removed;
  for (const path& account : entries_of(store))
    for (const path& stream : entries_of(account / "streams")) {
      if (!is_missing_or_empty(stream / "meta.inf") && !is_missing_or_empty(stream / "meta.sum"))
        continue;
      if (may_hold_messages(stream)) continue;
      std::error_code error;
      std::filesystem::remove_all(stream, error);
      if (!error) removed.push_back(stream);
    }
  return removed;
}

std::vector<std::string> stored_accounts(const path& store) {
  std::vector<std::string> names;
  for (const path& each : entries_of(store)) {
    // The engine removes the unused directories of stream_directories.hh only when it starts.
    const path streams = each / "streams";
    std::error_code error;
    if (entries_of(each) != std::vector{streams} || !std::filesystem::is_empty(streams, error))
      names.push_back(each.filename());
  }
  return names;
}

std::optional<std::set<std::string>> memory_stream_owners(const path& store) {
  std::set<std::string> owners;
  for (const path& account : entries_of(store)) {
    const path group = account / "_js_/_meta_";
    std::error_code error;
    if (std::filesystem::exists(group / "meta.key", error)) return std::nullopt;
    for (const path& each : entries_of(group / "msgs"))
      add_memory_stream_owners(beginning_of(each, assignments_bytes_max), owners);
    for (const path& each : entries_of(group / "snapshots")) {
      const auto assignments = assignments_in(as_bytes(beginning_of(each, assignments_bytes_max)));
      if (!assignments) return std::nullopt;
      add_memory_stream_owners(as_text(*assignments), owners);
    }
  }
  return owners;
}

}  // namespace wirebird::agent
