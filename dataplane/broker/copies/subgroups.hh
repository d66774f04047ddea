#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/broker/message/publication.hh"
#include "dataplane/broker/subjects/link_interest.hh"
#include "dataplane/broker/subjects/match_result.hh"
#include "dataplane/broker/subjects/subscriptions.hh"

#include <cstdint>
#include <map>
#include <span>

/// The members of a queue group that several shared subscriptions of MQTT use. A message goes
/// either to one member of each subgroup (protocol/mqtt/subgroups.hh), or to one outsider. That is
/// a member without a subgroup: a NATS client, or any client of a nats-server.
namespace wirebird::broker {

/// returns: how many of the members for which the entry stands are outsiders.
[[nodiscard]] std::uint32_t outsiders_at(const subscription& entry, const match_result&,
                                         const subgroup_range&) noexcept;
/// returns: null if there is no outsider.
[[nodiscard]] subscription* draw_outsider(std::span<subscription* const> entries,
                                          const match_result&, const subgroup_range&,
                                          random&) noexcept;
/// Whether every member of every subgroup may refuse the message, because its permissions deny the
/// topic, or because the topic begins with `$` and its filter with a wildcard.
[[nodiscard]] bool may_all_refuse(const publication&, const match_result&,
                                  const subgroup_range&) noexcept;

/// Repeats changes of standby in the subgroups of a group. `changes`: the new states by connection.
void update_subgroups(const queue_group& parent, const std::map<std::uint64_t, bool>& changes,
                      subscriptions&, link_interest&);

}  // namespace wirebird::broker
