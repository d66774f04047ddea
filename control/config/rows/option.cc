#include "control/config/rows/option.hh"

#include "protocol/spelling.hh"

#include <algorithm>
#include <array>
#include <utility>

namespace wirebird::config {

std::span<const option_table> all_options() noexcept {
  static const std::array tables{
      server_table,    control_table,     dataplane_table, limit_table,     logging_table,
      jetstream_table, login_table,       operator_table,  tls_table,       ocsp_table,
      cluster_table,   gateway_table,     leaf_table,      discovery_table, services_table,
      websocket_table, unix_socket_table, profiling_table, command_table};
  return tables;
}

std::string_view option::name() const noexcept {
  if (!names.empty()) return names.substr(0, names.find(' '));
  const auto blank = flags.rfind(' ');
  return blank == std::string_view::npos ? flags : flags.substr(blank + 1);
}

void option::read(reading& to, const entry& one, void* block) const {
  if ((traits & unless_variable) != 0 && one.content.is_variable) return;
  const std::size_t first_error = to.errors.size();
  const std::string_view enclosing = std::exchange(to.option_name, name());
  type.read(to, one, block);
  to.option_name = enclosing;
  if ((traits & lenient) != 0) to.excuse_errors_from(first_error);
}

std::optional<value> option::print(const void* block, const void* defaults) const {
  std::optional<value> content = type.current == nullptr ? std::nullopt : type.current(block);
  if (!content || (traits & omit_default) == 0) return content;
  const bool is_scalar = content->as<map>() == nullptr && content->as<array>() == nullptr;
  if (is_scalar ? printed(*content) == printed_default(defaults) : is_nothing(*content))
    content.reset();
  return content;
}

std::string option::printed_default(const void* defaults) const {
  const auto content = type.current == nullptr ? std::nullopt : type.current(defaults);
  const bool is_scalar =
      content && content->as<map>() == nullptr && content->as<array>() == nullptr;
  return is_scalar ? printed(*content) : "";
}

const option* find_row(std::span<const option> rows, std::string_view name) noexcept {
  for (const option& row : rows)
    if (!row.names.empty() && is_named(row.names, name)) return &row;
  return nullptr;
}

std::string spelling_hint(std::span<const option> rows, std::string_view key) {
  protocol::nearest_name nearest(key);
  for (const option& row : rows) nearest.consider(row.names);
  return nearest.hint();
}

value print_fields(const nested_block& fields, const void* block) {
  map entries;
  for (const option& row : fields.rows)
    if (auto content = row.print(block, fields.defaults()))
      entries.push_back({std::string(row.name()), std::move(*content)});
  return {std::move(entries)};
}

namespace {

const option* find_in_tables(std::string_view block, std::string_view name) noexcept {
  for (const option_table& table : all_options())
    if (const option* const row = table.block == block ? find_row(table.rows, name) : nullptr)
      return row;
  return nullptr;
}

std::string hint_in_tables(std::string_view block, std::string_view key) {
  protocol::nearest_name nearest(key);
  for (const option_table& table : all_options()) {
    if (block.empty()) nearest.consider(table.block);
    if (table.block != block) continue;
    for (const option& row : table.rows) nearest.consider(row.names);
  }
  return nearest.hint();
}

/// Reads `gateway` or `leafnodes`, and keeps the errors apart in `errors`. Without one of the
/// `enabling` fields, nats-server opens no port and no connection, whatever else the block says.
void read_link_block(reading& to, const entry& one, std::string_view block,
                     std::string_view enabling, std::vector<std::string>& errors) {
  const map* const fields = one.content.as<map>();
  if (fields == nullptr) {
    if (!is_nothing(one.content)) to.unsupported(one);
    return;
  }
  std::swap(to.errors, errors);
  read_block(to, *fields, block);
  std::swap(to.errors, errors);
  const auto enables = [enabling](const entry& field) {
    return is_named(enabling, field.key) && !is_nothing(field.content);
  };
  if (std::ranges::any_of(*fields, enables)) return;
  errors.clear();
  for (const entry& field : *fields)
    if (find_in_tables(block, field.key) == nullptr)
      to.note_unknown(std::string(block) + " is off", field, hint_in_tables(block, field.key));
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
  if (!block.empty() || one.content.is_variable ||
      find_row(dataplane_table.rows, one.key) == nullptr)
    return to.unknown(one, hint_in_tables(block, one.key));
  to.error(one.content.where,
           "unknown field " + quoted(one.key) + "; hint: write dataplane { " + one.key + ": ... }");
}

}  // namespace

void read_block(reading& to, const map& from, std::string_view block) {
  for (const entry& one : from) {
    if (const option* const row = find_in_tables(block, one.key))
      row->read(to, one, &to.into);
    else if (block.empty() && is_named("gateway", one.key))
      read_link_block(to, one, "gateway", "name port listen", to.gateway_errors);
    else if (block.empty() && is_named("leafnodes leaf", one.key))
      read_link_block(to, one, "leafnodes", "remotes port listen", to.leaf_errors);
    else if (!block.empty() || !read_inner_block(to, one))
      refuse_unknown(to, one, block);
  }
}

}  // namespace wirebird::config
