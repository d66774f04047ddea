// The messages of a peer that need the rules of protocol/route/TOPOLOGY.md.
#include "dataplane/broker/choice/receiver_choice.hh"
#include "dataplane/broker/link/link_session.hh"
#include "dataplane/broker/message/mapped_subject.hh"
#include "dataplane/broker/message/rescue_limits.hh"
#include "dataplane/broker/message/search_trail.hh"
#include "protocol/request_info.hh"
#include "protocol/route/arguments.hh"
#include "protocol/route/gateway.hh"

#include <algorithm>
#include <optional>
#include <string>

namespace wirebird::broker {
namespace {

/// Whether every message with this subject gets another one.
bool is_always_renamed(const publication& message, subject_mapper& mapper) {
  const std::string_view subject = message.item.subject;
  const protocol::subject_mapping* const mapping = mapping_for(*message.from.account, subject);
  return mapping != nullptr && !mapping->is_random() && mapper.apply(*mapping, subject) != subject;
}

/// Whether a leaf node may be returning this message, whose subject the account always maps.
bool may_have_been_here(const search_trail& trail, const publication& message) {
  return trail.is_return() &&
         (trail.way() != search_trail::entrance::returned || may_escape_mapping(message));
}

/// Whether this cluster or a leaf node below it wants the subject.
bool is_wanted_below_hubs(const match_result& plan) noexcept {
  const auto hubs = std::ranges::count_if(plan.links(), [](const subscription* one) {
    return !one->retired && peer_of(*one).of == link_class::hub;
  });
  return plan.has_responses() || plan.fan_out() > static_cast<std::size_t>(hubs);
}

/// Whether this cluster gives the message of a leaf connection to a member of the group.
bool has_member_for(const publication& message, const match_result& plan,
                    std::string_view group) noexcept {
  const std::size_t index = plan.index_of(group);
  const auto is_reached = [&message](const subscription* one) {
    return !one->retired &&
           (peer_of(*one).of == link_class::routed_leaf || may_reach(peer_of(*one), message));
  };
  return index != plan.groups() &&
         (!plan.group(index).all.empty() || !plan.standby(index).empty() ||
          std::ranges::any_of(plan.link_members(index), is_reached));
}

/// Whether isolation may have kept the sending site from a responder behind these service imports.
bool has_hidden_responder(const publication& request, const match_result& plan,
                          const link_session::collaborators& with) {
  const auto is_hidden = [&request](const subscription* one) {
    if (one->retired) return false;
    const link_peer& peer = peer_of(*one);
    return contains(classes(link_class::leaf, link_class::routed_leaf, link_class::hub), peer.of) &&
           !peer.is_import && peer.origin != request.from.link->origin;
  };
  return std::ranges::any_of(plan.services(), [&](const service_target* service) {
    const std::string_view subject =
        with.mapper.transform(service->rule->to_exporter, request.item.subject);
    if (subject.empty() || mapping_for(with.flow.tenants[service->exporter], subject) != nullptr)
      return true;
    const match_ref targets = with.interest.match(subject, service->exporter);
    for (std::size_t index = 0; index < targets->groups(); ++index)
      if (std::ranges::any_of(targets->link_members(index), is_hidden)) return true;
    return std::ranges::any_of(targets->links(), is_hidden);
  });
}

}  // namespace

void link_session::set_site(std::string_view marker, bool is_in_other_region) {
  WIREBIRD_ASSERT(terms_.link == link_class::leaf);
  output_form_.site = marker;
  source_.set(link_source(source_), is_in_other_region ? marker : "");
}

publication link_session::with_trail(const publication& message, std::string_view trail) {
  // An open record for another worker has the source of the preceding message.
  with_.output.end();
  links_.search_source.set(source_, trail);
  publication copy = message.view();
  copy.from.link = &links_.search_source;
  return copy;
}

[[gnu::noinline]] void link_session::publish_search(publication& message, std::string_view queues,
                                                    instant now) {
  message.item.count = 1;
  std::optional<search_trail> trail = search_trail::read(last_name_in(queues));
  const std::string_view names = queues.substr(0, queues.rfind(' '));
  const bool is_first_copy = passes_in(queues) == 0;
  if (!trail || !output_form_.knows_topology || names.size() == queues.size() ||
      (is_first_copy && terms_.link != link_class::hub))
    return flow_.counts.queue_messages_lost.add();
  if (!is_first_copy && has_entry_groups_ &&
      entry_choice::is_own(last_name_in(names), *with_.interest.match(message.key())))
    return publish_at_edge(message, names, now);

  const search_place& self = with_.output.links.place();
  const std::string_view site = output_form_.site;
  trail->arrive(
      source_, id(),
      site.empty() ? std::nullopt : read_hex<std::uint64_t>(site.substr(site_marker_prefix.size())),
      self);
  if (is_first_copy) {
    // A trail that outgrew its limit would cost the plain subscriptions of the next site this copy.
    publication first = trail->is_full() ? message.view() : with_trail(message, trail->name());
    return publish_at_edge(first, names, now);
  }
  std::optional<publication> copy = message.view();
  if (is_leaf_connection(terms_.link)) {
    // The first copy has served all groups behind a mapping, and no mapping applies a second time.
    const bool is_renamed = is_always_renamed(message, with_.mapper);
    if (is_renamed && terms_.link == link_class::hub)
      trail->bar_members(self);
    else if ((trail->is_return() && would_be_exported_again(message)) ||
             (is_renamed && !may_have_been_here(*trail, message)))
      return flow_.counts.queue_messages_lost.add();
    // The header has been rewritten on the way, and would now name an account that has not asked.
    std::string pieces;
    if (const std::string_view block = headers_of(message, pieces);
        trail->is_return() && protocol::mentions_request_info(block)) {
      std::string headers;
      protocol::append_request_headers(headers, block, "{}");
      copy = links_.mapped().with_headers(message, headers);
      if (!copy) return flow_.counts.deliveries_no_memory.add();
    }
  }
  // The request may have returned to its own site after a gateway has given it a prefix. The hub
  // would not send the answer back to the leaf node from which it has come.
  if (const std::string_view reply = protocol::bare_reply(copy->item.reply);
      terms_.link == link_class::hub && reply.size() != copy->item.reply.size() &&
      is_wanted_below_hubs(*with_.interest.match(reply, message.from.account->id)))
    copy->item.reply = reply;
  publication step = with_trail(*copy, trail->name());
  publish_in_account(step, names, now);
}

[[gnu::noinline]] void link_session::return_mapped(const publication& original,
                                                   const publication& mapped,
                                                   std::string_view queues, instant now) {
  const match_ref plan = with_.interest.match(mapped.key());
  std::string names;
  for (const std::string_view name : protocol::queue_names(queues)) {
    if (entry_name::is_one(name) || has_member_for(mapped, *plan, name) ||
        !receiver_choice::searches_by_trail(original, {0, name}))
      continue;
    if (names.empty()) names = name;
    names.append(" ").append(name);
  }
  if (names.empty()) return;
  const search_place& self = with_.output.links.place();
  search_trail trail = search_trail::of(original, self);
  trail.bar_members(self);
  publication returned = with_trail(original, trail.name());
  with_.bridge.publish_from_link(returned, with_.interest.match(returned.key()), names, now);
}

void link_session::publish_through_imports(publication& message, const match_result& plan,
                                           std::string_view queues, instant now) {
  message.item.count = 1;
  import_terms terms{.applied = wanted_.shared_imports()};
  if (!terms.applied.empty() && terms_.link == link_class::leaf &&
      !contains(view_.shown, link_class::leaf) && has_hidden_responder(message, plan, with_))
    terms.applied = {};
  const session_summary sender = describe_in(*message.from.account);
  if (!has_entry_groups_ || is_server_subject(message.item.subject)) {
    if (passes_in(queues) == 0) with_.bridge.apply_imports(message, plan, sender, now, terms);
    return publish_in_account(message, queues, now);
  }
  entry_choice& entry = links_.entry();
  entry.read(queues, plan);
  if (!entry.ends_at_imports()) {
    publication confined = message.view();
    confined.from.link = &confined_source_;
    terms.entry = &entry;
    with_.bridge.apply_imports(confined, plan, sender, now, terms);
  }
  if (!entry.is_passed_on() || !entry.other_names().empty())
    publish_in_account(message, entry.other_names(), now);
}

void link_session::publish_mapped(publication& mapped, const publication& original, bool is_random,
                                  std::string_view queues, instant now) {
  if (terms_.link == link_class::hub) mapped.from.link = &confined_source_;
  const bool is_passed_on = passes_in(queues) > 0;
  // A weighted mapping has given the message to another group on purpose.
  if (!queues.empty() && !is_passed_on && !is_random) return_mapped(original, mapped, queues, now);
  entry_choice* entry = nullptr;
  if (has_entry_groups_) {
    entry = &links_.entry();
    entry->read(queues, *with_.interest.match(original.key()));
  }
  if (const match_ref plan = with_.interest.match(mapped.key());
      !plan->services().empty() && !(entry == nullptr ? is_passed_on : entry->ends_at_imports()))
    with_.bridge.apply_imports(mapped, *plan, describe_in(*mapped.from.account), now,
                               {.entry = entry});
  // The peer could name no group of the new subject.
  if (entry == nullptr)
    return publish_in_account(mapped, is_passed_on ? std::optional(queues) : std::nullopt, now);
  // Another server may draw the old subject for the copy that names the entry group.
  const auto groups = entry->groups_in(mapped, *with_.interest.match(mapped.key()), is_random);
  if (!is_passed_on || groups != "") publish_in_account(mapped, groups, now);
}

}  // namespace wirebird::broker
