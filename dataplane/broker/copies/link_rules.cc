#include "dataplane/broker/copies/link_rules.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/broker/copies/classified_message.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "protocol/mqtt/records.hh"

#include <string>

namespace wirebird::broker {
namespace {

using copy_form = guarded_copy::form;
using protocol::mqtt::deliver_subject_of_job, protocol::mqtt::members_queue,
    protocol::mqtt::message_stream;

/// Gateways and the storage engine have no permissions that an envelope could evade.
bool checks_envelopes(const described_link& link) noexcept {
  return link.terms.is_wirebird || link.terms.link == link_class::gateway ||
         link.terms.link == link_class::inner;
}

/// The rules for one copy at one link. It lives for one question.
class copy_at_link {
 public:
  /// What becomes of a copy from the peer. One that has `returned` to its origin is not confined.
  enum class admission : std::uint8_t { unchanged, refused, confined, returned };

  /// requires: classified.is_copy().
  copy_at_link(const classified_message& classified, const described_link& link) noexcept
      : classified_(classified),
        message_(classified.message()),
        copy_(classified.copy()),
        link_(link) {}

  [[nodiscard]] link_verdict lets_out(std::string_view queue) const {
    if (link_.terms.link == link_class::route) return {.passes = route_takes_copy(queue)};
    if (copy_.kind == copy_form::write) {
      if (edge_takes_write()) return {};
      if (!leads_to_stream()) return {.passes = false};
    } else {
      if (!is_addressee(queue)) return {.passes = false};
      if (addressee_takes_copy(queue) && (!copy_.is_imported || passes_route_imports())) return {};
    }
    // Another member of a queue group may still take the copy.
    return {false, queue.empty() ? classified_.answer_to_refusal() : refusal_answer{}};
  }

  [[nodiscard]] admission lets_in(subject_mapper& mapper) const {
    using enum admission;
    if (copy_.kind == copy_form::job && !permits(deliver_subject_of_job(copy_.reply), in))
      return refused;
    if (!copy_.is_imported && copy_.kind != copy_form::relay) return unchanged;
    if (link_.terms.link == link_class::route) return passes_route_imports() ? unchanged : refused;
    // Any server of the cluster may hold the stream, and deliver the message to any other.
    if (copy_.is_imported &&
        !(auth::may_read(link_.routes.exports, copy_.subject) && passes_route_imports()))
      return refused;
    if (link_.terms.link == link_class::gateway ||
        (!copy_.is_confined && permits(copy_.subject, in) && is_mapped_alike(mapper)))
      return unchanged;
    if (link_.facts.denies(copy_.subject)) return refused;
    if (copy_.kind == copy_form::write) return leads_to_origin(out) ? confined : refused;
    return leads_to_origin(in) ? returned : refused;
  }

 private:
  using enum link_direction;

  [[nodiscard]] bool permits(std::string_view subject, link_direction way) const {
    return link_.facts.permits(subject, way);
  }
  [[nodiscard]] bool peer_wants(std::string_view subject, std::string_view queue = {}) const {
    return link_.facts.peer_wants(*message_.from.account, subject, queue);
  }
  [[nodiscard]] bool passes_route_imports() const {
    return classified_.passes_route_imports(link_.routes.imports);
  }

  /// Whether the copy is meant for a server behind the link, and has not just matched a wildcard.
  [[nodiscard]] bool is_addressee(std::string_view queue) const {
    if (!queue.empty()) return queue == members_queue;
    if (copy_.kind == copy_form::write) return peer_wants(message_stream.subject(">"));
    if (copy_.kind == copy_form::delivery) return peer_wants(message_.item.subject);
    return peer_wants(std::string(protocol::mqtt::reply_root)
                          .append(copy_.address)
                          .append(copy_.kind == copy_form::relay ? ".GL.all.>" : ".>"));
  }

  /// Whether the writer's own stream is behind the link, as the interest in its API shows.
  [[nodiscard]] bool leads_to_stream() const {
    if (copy_.origin.empty() || !is_leaf_connection(link_.terms.link)) return false;
    std::string api = "$JS.";
    api.append(copy_.domain).append(copy_.domain.empty() ? "API." : ".API.");
    return peer_wants(api + "STREAM.>") || peer_wants(api + ">");
  }

  /// Whether the site that has imported the message is at that end of the link.
  [[nodiscard]] bool leads_to_origin(link_direction way) const {
    using protocol::mqtt::origin_tag, protocol::mqtt::site_tag;
    if (copy_.origin.empty() || !is_leaf_connection(link_.terms.link)) return false;
    const link_facts::site_names sites = link_.facts.sites();
    if (way == in) return copy_.origin == origin_tag(sites.own, link_.terms.account->name);
    return copy_.origin.starts_with(site_tag(sites.peer_server)) ||
           copy_.origin.starts_with(site_tag(sites.peer_cluster));
  }

  /// The rules of routes have been applied to an imported message where it entered the cluster.
  [[nodiscard]] bool route_takes_copy(std::string_view queue) const {
    if (copy_.kind == copy_form::job)
      return checks_envelopes(link_) && permits(deliver_subject_of_job(copy_.reply), out);
    return (checks_envelopes(link_) || is_addressee(queue)) &&
           (copy_.kind != copy_form::relay || permits(copy_.subject, out));
  }

  /// This and the next function are for leaf connections and gateways.
  [[nodiscard]] bool edge_takes_write() const {
    if (link_.terms.link == link_class::gateway) return is_addressee({});
    if (copy_.is_confined || !link_.terms.headers) return false;
    if (!leads_to_stream())
      return permits(copy_.subject, out) && (checks_envelopes(link_) || is_addressee({}));
    // The devices of the origin drop the live message, so the delivery has to be able to return.
    return leads_to_origin(in) ? !link_.facts.denies(copy_.subject)
                               : permits(copy_.subject, out) && permits(copy_.subject, in);
  }

  [[nodiscard]] bool addressee_takes_copy(std::string_view queue) const {
    // A relay for plain subscriptions concerns only the publisher's cluster.
    if (copy_.kind == copy_form::relay) return checks_envelopes(link_) && !queue.empty();
    if (copy_.kind == copy_form::job &&
        !(checks_envelopes(link_) &&
          peer_wants(deliver_subject_of_job(copy_.reply), members_queue)))
      return false;
    if (!copy_.is_imported || link_.terms.link == link_class::gateway) return true;
    if (!copy_.is_confined && permits(copy_.subject, out)) return true;
    // The peer chooses its own name, so it must also have the permission to write this copy.
    return leads_to_origin(out) && !link_.facts.denies(copy_.subject) &&
           permits(message_stream.subject(copy_.subject), in);
  }

  /// Whether the account's mappings treat the copy as they treat its live message.
  [[nodiscard]] bool is_mapped_alike(subject_mapper& mapper) const {
    bool is_random = false;
    const auto mapped = [&](std::string_view subject) {
      const protocol::subject_mapping* const mapping = mapping_for(*message_.from.account, subject);
      is_random = is_random || (mapping != nullptr && mapping->is_random());
      return std::string(mapping == nullptr ? subject : mapper.apply(*mapping, subject));
    };
    const std::string live = mapped(copy_.subject);
    const std::string outer = mapped(message_.item.subject);
    // A relay replaces its live message, so it may draw for itself.
    if (is_random && copy_.kind != copy_form::relay) return false;
    if (copy_.kind == copy_form::write) return outer == message_stream.subject(live);
    return live == copy_.subject && outer == message_.item.subject;
  }

  const classified_message& classified_;
  const publication& message_;
  const guarded_copy& copy_;
  const described_link& link_;
};

}  // namespace

[[gnu::noinline]] link_verdict check_copy(const publication& message, link_receiver to) {
  const link_peer& peer = to.peer;
  publication on_link = message.view();
  if (peer.is_import) {
    if (!check_copy(message, importing_account{*peer.importer, to.subject}))
      return {.passes = false};
    on_link.item.subject = to.subject;
    on_link.from.account = peer.importer;
  }
  if (peer.output->facts == nullptr) return {};
  const classified_message classified(on_link);
  if (!classified.is_copy()) return {};
  const described_link link(*peer.output->connection, *peer.output->facts);
  return copy_at_link(classified, link).lets_out(to.queue);
}

bool passes_copy_interest(const described_link& link, std::string_view subject,
                          std::string_view queue, link_direction of_messages) {
  if (kind_of_queue(queue) != queue_kind::ordinary && !link.terms.is_wirebird) return false;
  if (protocol::mqtt::asks_for_envelopes(subject, queue)) return checks_envelopes(link);
  const std::string deliveries = protocol::mqtt::deliver_subject_of_idle(subject);
  return deliveries.empty() ||
         (checks_envelopes(link) && link.facts.permits(deliveries, of_messages));
}

copy_admission admit_copy(const publication& message, const described_link& from,
                          std::string_view queues, subject_mapper& mapper) {
  using enum copy_at_link::admission;
  const classified_message classified(message);
  if (!classified.is_copy()) return {};
  const auto decision = copy_at_link(classified, from).lets_in(mapper);
  copy_admission result{.is_copy = true, .is_refused = decision == refused};
  if (decision == confined || decision == returned) {
    std::string pieces;
    result.headers =
        protocol::mqtt::with_confinement(headers_of(message, pieces), decision == confined);
  } else if (decision == refused && queues == members_queue) {
    result.answer = classified.answer_to_refusal();
  } else if (const guarded_copy& copy = classified.copy();
             decision == refused && copy.kind == copy_form::delivery) {
    result.empty_delivery_reply =
        std::string(copy.reply) + "@" + message_stream.subject("$refused");
  }
  return result;
}

}  // namespace wirebird::broker
