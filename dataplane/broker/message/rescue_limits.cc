#include "dataplane/broker/message/rescue_limits.hh"

#include "dataplane/broker/connection/subscriber.hh"
#include "dataplane/broker/message/link_output.hh"
#include "dataplane/broker/message/mapped_subject.hh"
#include "dataplane/broker/message/reach.hh"
#include "dataplane/broker/message/refusal_marks.hh"
#include "protocol/subject.hh"

#include <algorithm>

namespace wirebird::broker {
namespace {

bool imports_stream(const account_state& account, std::string_view subject) noexcept {
  return std::ranges::any_of(account.streams, [subject](const stream_source& source) {
    return protocol::matches(source.rule->local(), subject);
  });
}

bool exports_stream(const account_state& account, std::string_view subject) noexcept {
  return account.defined != nullptr &&
         std::ranges::any_of(account.defined->stream_exports, [subject](const auto& rule) {
           return protocol::matches(rule.subject, subject);
         });
}

/// The limit is the start of a backlog, well below the mark at which publishers wait. Otherwise
/// rescued messages could keep the link at that mark, and all of its publishers would wait.
bool has_backlog(const subscriber& link) noexcept {
  return link.lags() || link.output().size() > link.flow().marks.backlog;
}

/// Whether a message that has returned may have come from a hub other than this peer. Through an
/// import, that may also be the hub of the exporter.
bool may_be_from_other_hub(const link_peer& peer, const publication& message,
                           const leaf_census& census) noexcept {
  const account_state& account = *message.from.account;
  return census.has_other_hub(peer.link, account.id) ||
         std::ranges::any_of(account.streams, [&](const stream_source& source) {
           return protocol::matches(source.rule->local(), message.item.subject) &&
                  census.has_other_hub(peer.link, source.exporter);
         });
}

}  // namespace

bool would_cross_account_again(const publication& message, std::string_view queues) noexcept {
  const account_state& account = *message.from.account;
  if (queues.empty() || (!account.has_mappings && account.streams.empty())) return false;
  if (refusal_marks(message.item).count() == 0 || passes_in(queues) == 0) return false;
  return mapping_for(account, message.item.subject) != nullptr || would_be_exported_again(message);
}

/// An imported message never leaves the importer's account again.
bool would_be_exported_again(const publication& message) noexcept {
  const account_state& account = *message.from.account;
  const std::string_view subject = message.item.subject;
  return imports_stream(account, subject) && exports_stream(account, subject);
}

/// No mapping applies to the result of a mapping or of a stream import, and the mappings of another
/// region may have left the subject alone.
bool may_escape_mapping(const publication& message) {
  const account_state& account = *message.from.account;
  const std::string_view subject = message.item.subject;
  for (const protocol::subject_mapping& each : account.defined->mappings.all())
    for (const protocol::mapping_destination& to : each.destinations())
      if (protocol::matches(to.transform.covering_pattern(), subject) ||
          (!to.cluster.empty() && protocol::matches(each.source(), subject)))
        return true;
  return imports_stream(account, subject);
}

bool would_delay_link(const link_peer& peer, const publication& message) noexcept {
  return peer.of != link_class::route && !may_reach(peer, message) &&
         has_backlog(*peer.output->connection);
}

bool may_rescue_over(const link_peer& peer, const publication& message,
                     const leaf_census& census) noexcept {
  const link_source* const source = message.from.link;
  if (source == nullptr || peer.of == link_class::route) return true;
  const subscriber& link = *peer.output->connection;
  const bool has_gateways = link.flow().rules.gateway.is_on();
  if (!may_reach(peer, message)) {
    // On a route, a message of a gateway looks like one of a client, but it never reaches a hub.
    const bool may_be_from_gateway = has_gateways && source->origin_name().empty();
    return !has_backlog(link) && !(peer.of == link_class::hub && may_be_from_gateway);
  }
  const std::size_t marks = refusal_marks(message.item).count();
  if (marks == 0 || source->origin_name().empty()) return true;
  // The original may have come from a site of this name.
  const account_state& account = *message.from.account;
  if (peer.of == link_class::leaf) return !census.has_namesake(peer, account.id);
  if (peer.of != link_class::hub && peer.of != link_class::gateway) return true;
  if (may_be_from_other_hub(peer, message, census)) return false;
  // It may have come from a gateway. With more than one mark, it may have crossed a gateway as a
  // last resort already.
  return peer.of == link_class::hub ? !has_gateways : marks == 1;
}

}  // namespace wirebird::broker
