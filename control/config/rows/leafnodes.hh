#pragma once

#include "control/config/rows/row.hh"

#include <optional>
#include <string>

/// Block `leafnodes`: the listener for leaf nodes, and the hubs that this server dials.
namespace wirebird::config {

/// Once all is read. Fails if the block does not fit the other options.
result<> settle_leaf_nodes(reading&);
/// Earlier releases ignored the block under `ignore_unsupported`, so its errors must not stop the
/// server then. returns: whether that applies; the server then has no leaf nodes.
[[nodiscard]] bool drop_faulty_leaf_nodes(options&, const std::string& error);

// leaf_remotes.cc
extern const block_of<remote_hub> leaf_remote_fields;
void read_leaf_remotes(reading&, const entry&);
[[nodiscard]] std::optional<value> leaf_remotes_value(const options&);
void check_leaf_remotes_change(reload_plan&, const options& now, const options& next);

// leaf_proxy.cc
[[nodiscard]] std::optional<http_proxy> read_leaf_proxy(reading&, const entry&);
[[nodiscard]] value leaf_proxy_value(const http_proxy&);
extern const block_of<struct proxy_draft> leaf_proxy_fields;

}  // namespace wirebird::config
