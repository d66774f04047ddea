#pragma once

#include "protocol/json_writer.hh"
#include "protocol/server_info.hh"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::protocol {

/// What a system message says about the server that sends it.
struct server_description {
  std::string name;
  std::string host;
  std::string id;
  std::string cluster;
  std::string domain;
  std::string version;
  std::vector<std::string> tags;
  std::vector<std::string> metadata;  ///< keys and values in turns
  bool has_jetstream = false;
  bool supports_cluster_traffic = false;  ///< the capability flag AccountNRG
};

[[nodiscard]] server_description description_of(const server_info&);

/// returns: the JSON object `server` of a reply, an event or a trace. `time` is in RFC 3339 format.
/// `sequence` is 0 if the sender does not number its messages.
[[nodiscard]] std::string server_object(const server_description&, std::string_view time,
                                        std::uint64_t sequence = 0);

/// Adds the members `tags` and `metadata`, unless they are empty.
void add_labels(json_text&, std::span<const std::string> tags,
                std::span<const std::string> metadata);

}  // namespace wirebird::protocol
