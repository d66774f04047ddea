#include "dataplane/broker/insight/traffic_insight.hh"

#include "dataplane/broker/insight/client_meter.hh"

#include <string_view>

namespace wirebird::broker {

namespace {

using protocol::plane::subject_source;

/// A reply subject is used once, so replies count together and leave the slots to other subjects.
std::string_view counted_subject(std::string_view subject) noexcept {
  if (!subject.starts_with('_') && !subject.starts_with('$')) return subject;
  for (const std::string_view all :
       {"_INBOX.>", "_R_.>", "_GR_.>", "$JS.ACK.>", "$JS.FC.>", "$MQTT.JSA.>"})
    if (subject.starts_with(all.substr(0, all.size() - 1))) return all;
  return subject;
}

}  // namespace

traffic_insight::traffic_insight(const siphash_key& secret, local_accounts& tenants,
                                 counters& counts)
    : hash_(secret), sampler_(hash_("sampler")), tenants_(tenants), counts_(counts) {}

inline subject_sample traffic_insight::sample_of(const protocol::batch_item& item,
                                                 subject_source source, const sampled_client& from,
                                                 std::uint64_t weight) const noexcept {
  const std::string_view subject = counted_subject(item.subject);
  const std::uint64_t context =
      std::uint64_t{from.account} << 3U | static_cast<std::uint64_t>(source);
  return {.key = hash_(subject, context),
          .subject = subject,
          .source = source,
          .account = from.account,
          .client = from.id,
          .client_name = from.name,
          .msgs = weight * item.count,
          .bytes = weight * item.content_bytes()};
}

[[gnu::flatten]] void traffic_insight::sample(const protocol::batch_item& item,
                                              const sampled_client& from, client_meter* meter,
                                              instant now) noexcept {
  const std::uint32_t weight = sampler_.take();
  if (meter == nullptr) return;
  const subject_sample taken = sample_of(item, subject_source::clients, from, weight);
  tables_->busiest.add(taken, now);
  meter->vote(taken.key, taken.msgs);
}

[[gnu::noinline]] void traffic_insight::sample_link(const protocol::batch_item& item,
                                                    account_id account, instant now) noexcept {
  const std::uint32_t weight = sampler_.take();
  // Monitoring would otherwise show mostly its own requests.
  if (account == tenants_.system().id) return;
  tables_->busiest.add(sample_of(item, subject_source::links, {0, account}, weight), now);
}

[[gnu::flatten]] void traffic_insight::on_unmatched(const protocol::batch_item& item,
                                                    const sampled_client& from,
                                                    instant now) noexcept {
  counts_.no_subscriber_msgs.add(item.count);
  tables_->unmatched.add(sample_of(item, subject_source::unmatched, from, 1), now);
}

void traffic_insight::on_refused(std::string_view subject, const sampled_client& from,
                                 instant now) noexcept {
  protocol::batch_item item;
  item.subject = subject;
  tables_->refused.add(sample_of(item, subject_source::refused, from, 1), now);
}

}  // namespace wirebird::broker
