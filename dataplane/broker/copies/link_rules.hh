#pragma once

#include "dataplane/broker/connection/subscriber.hh"
#include "dataplane/broker/copies/receivers.hh"
#include "dataplane/broker/message/link_output.hh"
#include "dataplane/broker/message/mapped_subject.hh"
#include "dataplane/broker/message/publication.hh"

#include <cstdint>
#include <string>
#include <string_view>

/// Which guarded copies, and which interest in them, cross a link. The rules change nothing; the
/// link carries out their results.
namespace wirebird::broker {

/// The rules see a link as its terms, the rules of this server's routes, and its link_facts.
struct described_link {
  described_link(const subscriber& connection, const link_facts& known) noexcept
      : terms(connection.terms()), routes(connection.flow().rules.route), facts(known) {}

  const delivery_terms& terms;
  const route_rules& routes;
  const link_facts& facts;
};

/// returns: false for interest that the peer would misread, or that asks for envelopes which the
/// link would refuse. requires: involves_copies().
[[nodiscard]] bool passes_copy_interest(const described_link&, std::string_view subject,
                                        std::string_view queue, link_direction of_messages);

/// What becomes of a message from the peer.
struct copy_admission {
  bool is_copy = false;
  bool is_refused = false;
  /// Of an admitted copy: the block that replaces its headers, if they change.
  std::string headers{};
  // A refused copy has at most one of the following two.
  refusal_answer answer{};
  /// The reply subject of an empty message that takes the place of a delivery. A mere wildcard may
  /// have asked for the delivery, so the link must not acknowledge it. A session acknowledges any
  /// message without headers, whatever its topic.
  std::string empty_delivery_reply{};
};

/// `queues`: the groups that the peer has named. requires: may_be_guarded().
[[nodiscard]] copy_admission admit_copy(const publication&, const described_link& from,
                                        std::string_view queues, subject_mapper&);

}  // namespace wirebird::broker
