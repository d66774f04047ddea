#pragma once

#include "control/common/json_text.hh"
#include "control/common/query.hh"
#include "control/daemon/plane/snapshot.hh"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// How much of each subscription a page shows.
enum class subscription_detail { none, subjects, all, with_account };

/// Reads the parameter `subs`: a boolean, or the word `detail` in any case. throws: bad_query.
[[nodiscard]] subscription_detail read_subs(const query&);

/// returns: the account of a subscription_filter: nothing for an empty name, and an id that no
/// subscription has for an unknown one.
[[nodiscard]] std::optional<std::uint32_t> id_to_list(const snapshot&, std::string_view account);

/// returns: the request for all subscriptions of these connections, or nothing if there is none.
/// `owners`: a filter that says which kind of connections they are.
[[nodiscard]] std::optional<list_request> subscriptions_of(
    std::vector<std::uint64_t> connections, protocol::plane::subscription_filter owners);

/// Adds the member `subscriptions_list` or `subscriptions_list_detail`. `part`: of the snapshot's
/// list. With snapshot::streams_list, the array gets only a placeholder. requires: some detail.
void add_subscriptions(json_text&, const snapshot&, subscription_list::range part,
                       subscription_detail);
/// The same for those of one connection, unless it has none or no detail is wanted.
void add_subscriptions(json_text&, const snapshot&, std::uint64_t cid, subscription_detail);

/// returns: a page::stream of the text, which replaces its placeholders as the reader advances. So
/// the JSON of a long list, which is twice as large as the list, is never in memory.
[[nodiscard]] std::function<bool(std::string&)> stream_with_lists(std::string text,
                                                                  const snapshot&);

}  // namespace wirebird::control
