#include "control/config/rows/option.hh"

#include "control/config/rows/gateway.hh"
#include "control/config/rows/jetstream.hh"
#include "control/config/rows/leafnodes.hh"
#include "control/config/rows/ocsp.hh"
#include "control/config/rows/unix_socket.hh"
#include "control/config/rows/websocket.hh"

#include <algorithm>
#include <array>

namespace wirebird::config {

std::span<const option_table> all_options() noexcept {
  static const std::array tables{
      option_table{"Server Options", "", server_rows()},
      option_table{"Control Options", "", control_rows()},
      option_table{"Dataplane Options", "dataplane", dataplane_rows()},
      option_table{"Client Limits", "", limit_rows()},
      option_table{"Logging Options", "", logging_rows()},
      option_table{"JetStream Options", "", jetstream_rows()},
      option_table{"Authorization Options", "", login_rows()},
      option_table{"Operator Mode Options", "", operator_rows()},
      option_table{"TLS Options", "", tls_rows()},
      option_table{"OCSP Options", "", ocsp_rows()},
      option_table{"Cluster Options", "cluster", cluster_rows()},
      option_table{"Gateway Options", "gateway", gateway_rows()},
      option_table{"Leaf Node Options", "leafnodes", leaf_rows(), "leaf"},
      option_table{"Discovery Options", "discovery", discovery_rows()},
      option_table{"Service Options", "services", services_rows()},
      option_table{"WebSocket Options", "websocket", websocket_rows(), "ws"},
      option_table{"Unix Socket Options", "unix_socket", unix_socket_rows()},
      option_table{"Profiling Options", "", profiling_rows()},
      option_table{"Common Options", "", command_rows()},
  };
  return tables;
}

std::string_view option::name() const noexcept {
  if (!names.empty()) return names.substr(0, names.find(' '));
  const auto blank = flags.rfind(' ');
  return blank == std::string_view::npos ? flags : flags.substr(blank + 1);
}

namespace {

const option* find_row(std::string_view block, std::string_view name) noexcept {
  for (const option_table& table : all_options())
    for (const option& row : table.rows)
      if (table.block == block && !row.names.empty() && is_named(row.names, name)) return &row;
  return nullptr;
}

/// returns: whether the entry is a block with a table of its own.
bool read_inner_block(reading& to, const entry& one) {
  // Files that are older than this block may have a variable of its name.
  if (one.content.is_variable && is_named("unix_socket", one.key)) return false;
  for (const option_table& table : all_options()) {
    if (one.key.empty() || !(is_named(table.block, one.key) || is_named(table.alias, one.key)))
      continue;
    if (const map* const inner = one.content.as<map>())
      read_block(to, *inner, table.block);
    else
      to.error(one.content.where, "Expected map to define " + std::string(table.block) + ", got " +
                                      std::string(type_name(one.content)));
    return true;
  }
  return false;
}

/// Flags such as --workers suggest that their options belong at the top level of the file.
void refuse_unknown(reading& to, const entry& one, std::string_view block) {
  if (!block.empty() || one.content.is_variable || find_row("dataplane", one.key) == nullptr)
    return to.unknown(one);
  to.error(one.content.where,
           "unknown field " + quoted(one.key) + "; hint: write dataplane { " + one.key + ": ... }");
}

}  // namespace

void read_block(reading& to, const map& from, std::string_view block) {
  for (const entry& one : from) {
    if (const option* const row = find_row(block, one.key))
      row->type.read(to, one);
    else if (block.empty() && is_named("gateway", one.key))
      read_gateway_block(to, one);
    else if (block.empty() && is_named("leafnodes leaf", one.key))
      read_leaf_block(to, one);
    else if (!block.empty() || !read_inner_block(to, one))
      refuse_unknown(to, one, block);
  }
}

}  // namespace wirebird::config
