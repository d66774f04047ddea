#include "protocol/server_description.hh"

#include <cstddef>
#include <utility>

namespace wirebird::protocol {

server_description description_of(const server_info& info) {
  return {.name = info.server_name,
          .host = info.host,
          .id = info.server_id,
          .cluster = info.cluster,
          .domain = info.domain,
          .version = info.version,
          .tags = info.tags,
          .metadata = info.metadata,
          .has_jetstream = info.jetstream};
}

std::string server_object(const server_description& server, std::string_view time,
                          std::uint64_t sequence) {
  constexpr int jetstream_flag = 1;
  constexpr int account_nrg_flag = 4;
  json_object_writer out;
  out.add("name", server.name);
  out.add("host", server.host);
  out.add("id", server.id);
  out.add_unless_empty("cluster", server.cluster);
  out.add_unless_empty("domain", server.domain);
  out.add("ver", server.version);
  add_labels(out, server.tags, server.metadata);
  out.add("seq", sequence);
  out.add("jetstream", server.has_jetstream);
  out.add("flags", (server.has_jetstream ? jetstream_flag : 0) |
                       (server.supports_cluster_traffic ? account_nrg_flag : 0));
  out.add("time", time);
  return std::move(out).finish();
}

void add_labels(json_text& out, std::span<const std::string> tags,
                std::span<const std::string> metadata) {
  if (!tags.empty()) out.add("tags", tags);
  if (metadata.empty()) return;
  out.begin_object("metadata");
  for (std::size_t i = 0; i + 1 < metadata.size(); i += 2) out.add(metadata[i], metadata[i + 1]);
  out.end_object();
}

}  // namespace wirebird::protocol
