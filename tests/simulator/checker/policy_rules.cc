// The keys `interval` and `report_loss` of a slow-consumer policy; see docs/slow-consumers.md.
#include "protocol/subject.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

namespace wirebird::simulator {

namespace {

constexpr std::string_view notice_front = "Wirebird-Dropped: ";

bool has_interval(const history& record, const message& sent, const subscription& to) {
  const auth::slow_consumer_rule& policy = to.owner->policy;
  if (policy.subjects.empty() || !to.queue.empty() || sent.inbox != nullptr) return false;
  if (sent.qos > 0U && to.qos > 0U) return false;  // it is the delivery of a stream
  const std::string subject = record.subject_in(to.owner->account, sent);
  return std::ranges::any_of(policy.subjects, [&subject](const std::string& each) {
    return protocol::matches(each, subject);
  });
}

bool may_share_table(const history& record, const subscription& reader) {
  return std::ranges::any_of(record.subscriptions, [&reader](const subscription& each) {
    return &each != &reader && each.subject == reader.subject &&
           &each.owner->home == &reader.owner->home && each.owner->account == reader.owner->account;
  });
}

/// A request releases the waiting value of its subject, and so does a delivery with QoS 1 or 2.
bool may_precede_release(const history& record, const delivery& got) {
  return std::any_of(record.messages.begin() + static_cast<std::ptrdiff_t>(record.first_message),
                     record.messages.end(), [&](const message& each) {
                       const bool is_stored = each.qos > 0U && got.to.qos > 0U;
                       return (each.inbox != nullptr || is_stored) && !got.to.has(each) &&
                              record.subject_in(got.to.owner->account, each) == got.subject;
                     });
}

/// Whether a message of another publisher may have been dropped in front of this one.
bool may_follow_other_publisher(const history& record, const delivery& got) {
  return std::any_of(record.messages.begin() + static_cast<std::ptrdiff_t>(record.first_message),
                     record.messages.end(), [&](const message& each) {
                       return each.publisher != got.what.publisher && !got.to.has(each) &&
                              record.matches(each, got.to);
                     });
}

/// Whether the subscription has a value of another publisher that the server may have processed
/// after this one, although it was sent earlier.
bool has_concurrent_value(const history& record, const message& sent, const subscription& to) {
  return std::ranges::any_of(record.messages, [&](const message& each) {
    return each.publisher != sent.publisher && each.subject == sent.subject && to.has(each) &&
           sent.sent < each.confirmed && sent.sent < each.first_delivered;
  });
}

/// A subscription gets at most one value of a subject in each interval, and in the end the newest.
class interval_rule final : public rule {
  std::string on_delivery(const simulation& world, const delivery& got) override {
    if (!has_interval(world.record, got.what, got.to)) return "";
    const client& reader = *got.to.owner;
    // The network can only delay a value, so this is the earliest time at which it may have left.
    instant left = got.what.sent.time;
    const auto [last, is_first] =
        left_.try_emplace({got.to.sid, std::string(got.subject)}, instant::min());
    const message* const earlier =
        std::exchange(values_.try_emplace(last->first, &got.what).first->second, &got.what);
    const bool is_released = reader.awaits_answer() || got.to.ended || reader.home.is_leaving() ||
                             !reader.close_reason().empty() ||
                             (got.to.qos && got.what.sent < got.to.confirmed);
    if (!is_first && !is_released) left = std::max(left, last->second + reader.policy.interval);
    // Readers share the phase of an interval, which an early release to one of them does not move.
    // Nor does the first value of a reader that joins them.
    if (!is_released && !(is_first && may_share_table(world.record, got.to))) last->second = left;
    if (got.at.time >= left || world.checks.known().is_waived("interval", *earlier, got.to))
      return "";
    if (may_precede_release(world.record, got)) {
      last->second = instant::min();
      return "";
    }
    return "came within the interval of the previous value";
  }

  [[nodiscard]] std::string at_rest(const simulation& world) const override {
    const history& record = world.record;
    exceptions& known = world.checks.known();
    for (const subscription& to : record.subscriptions) {
      const auth::slow_consumer_rule& policy = to.owner->policy;
      if (policy.subjects.empty() || policy.max_pending != 0 || to.ended ||
          record.period_start < to.sent || record.has_link_fault)
        continue;
      std::map<std::string_view, const message*> newest;
      for (std::size_t i = record.first_message; i < record.messages.size(); ++i)
        newest[record.messages[i].subject] = &record.messages[i];
      for (const auto& [subject, sent] : newest)
        if (record.matches(*sent, to) && has_interval(record, *sent, to) && !to.has(*sent) &&
            known.may_publish(*sent) && must_be_processed(*sent) && is_owed(world, *sent, to) &&
            !has_concurrent_value(record, *sent, to) && !known.is_waived("interval", *sent, to))
          return describe(*sent, to) + " is the newest value, and has not arrived";
    }
    return "";
  }

  std::map<std::pair<std::size_t, std::string>, instant> left_;
  std::map<std::pair<std::size_t, std::string>, const message*> values_;  ///< the last of each
};

/// A notice names exactly the gap in front of its message. Only the messages of one publisher have
/// a known order, and only a plain subscription without replacements is owed each of them.
class loss_notice_rule final : public rule {
  std::string on_delivery(const simulation& world, const delivery& got) override {
    const auth::slow_consumer_rule& policy = got.to.owner->policy;
    const std::size_t named = reported_loss(got.headers);
    exceptions& known = world.checks.known();
    if (got.to.qos) return "";  // the simulator's MQTT client does not read properties
    if (got.to.owner->has_declined_headers && got.headers.empty()) return "";
    if (!got.to.owner->options.has_headers) return named == 0 ? "" : "has a notice without headers";
    if (!policy.report_loss)
      return named == 0 || known.is_waived("loss notice", got.what, got.to)
                 ? ""
                 : "has a notice without report_loss";
    if (policy.policy == protocol::slow_consumer_policy::keep_last || !got.to.queue.empty())
      return "";
    const message* const previous = std::exchange(previous_[got.to.sid], &got.what);
    if (previous == nullptr || previous->publisher != got.what.publisher) return "";
    std::size_t gap = 0;
    for (std::size_t i = previous->number + 1; i < got.what.number; ++i) {
      const message& between = world.record.messages[i];
      if (!world.record.matches(between, got.to) || !known.may_publish(between) ||
          !known.may_deliver(between, got.to))
        continue;
      if (between.publisher != got.what.publisher) return "";
      ++gap;
    }
    if (named == gap || world.record.has_link_fault ||
        (named > gap && may_follow_other_publisher(world.record, got)) ||
        known.is_waived("loss notice", *previous, got.to))
      return "";
    return "reports " + std::to_string(named) + " behind a gap of " + std::to_string(gap);
  }

  std::map<std::size_t, const message*> previous_;
};

}  // namespace

std::size_t reported_loss(std::string_view headers) {
  std::size_t count = 0;
  if (const std::size_t at = headers.find(notice_front); at != std::string_view::npos)
    std::from_chars(headers.data() + at + notice_front.size(), headers.data() + headers.size(),
                    count);
  return count;
}

std::string without_loss_notice(std::string_view headers) {
  const std::size_t at = headers.find(notice_front);
  if (at == std::string_view::npos) return std::string(headers);
  const std::string_view front = headers.substr(0, at);
  return front == "NATS/1.0\r\n" ? "" : std::string(front) + "\r\n";
}

void add_policy_rules(checker& all) {
  all.add("interval", std::make_unique<interval_rule>());
  all.add("loss notice", std::make_unique<loss_notice_rule>());
}

}  // namespace wirebird::simulator
