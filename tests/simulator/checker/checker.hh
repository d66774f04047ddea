#pragma once

#include "tests/simulator/checker/history.hh"

#include <memory>

namespace wirebird::simulator {

class node;
class simulation;

/// One guarantee. Its functions return a description of a violation, or an empty text.
class rule {
 public:
  virtual ~rule() = default;
  /// Called before the history records the delivery.
  virtual std::string on_delivery(const simulation&, const delivery&) { return ""; }
  virtual std::string on_pong(const simulation&, const client&, instant /*asked*/) { return ""; }
  /// Called when the traffic of a period has ended. After a violation it is called again for a
  /// while, because a message may only be late.
  [[nodiscard]] virtual std::string at_rest(const simulation&) const { return ""; }
  virtual void on_new_period(const simulation&) {}
};

/// What a scenario knows beyond the history: the permissions, and the events that excuse a missing
/// or late delivery. Without one, everything is permitted and nothing is excused.
class exceptions {
 public:
  exceptions() = default;
  exceptions(const exceptions&) = delete;
  exceptions& operator=(const exceptions&) = delete;
  virtual ~exceptions() = default;

  [[nodiscard]] virtual bool may_publish(const message&) const { return true; }
  /// requires: history::matches().
  [[nodiscard]] virtual bool may_deliver(const message&, const subscription&) const { return true; }
  /// Whether the server has removed the subscription. The history learns of a revocation or of a
  /// closed connection only later, through the client.
  [[nodiscard]] virtual bool is_removed(const subscription&) const { return false; }
  /// Whether an event excuses a violation of this rule that concerns this message or a later one.
  [[nodiscard]] virtual bool is_waived(std::string_view /*rule_name*/, const message&,
                                       const subscription&) {
    return false;
  }
  /// Whether a server has met a limit in this period at which it closes a link.
  [[nodiscard]] virtual bool may_close_link() { return false; }
  /// The traffic of a period has ended, and rule::at_rest() follows.
  virtual void on_silence() {}
  virtual void on_new_period() {}
};

/// Applies all rules to every run, and fails the running test with the first violation of each.
class checker {
 public:
  explicit checker(simulation&);

  void add(std::string name, std::unique_ptr<rule>);
  /// The scenario does something that this rule does not model, so the rule is not applied.
  void waive(const std::string& rule_name);
  /// lifetime: until the next call. Null restores the default.
  void follow(exceptions* known) { known_ = known != nullptr ? known : &no_exceptions_; }
  [[nodiscard]] exceptions& known() const { return *known_; }
  /// Fails the test, unless expected_failures.cc lists this rule for it.
  void fail(const std::string& rule_name, const std::string& description);
  [[nodiscard]] bool has_failed() const { return has_failed_; }

  void on_delivery(const delivery&);
  void on_pong(const client&, instant asked);
  void on_client_closed(const client&);
  /// The scenario breaks or adds a link.
  void on_link_fault();
  void on_link_closed(const node&, std::string_view reason);
  void on_engine_link_closed(const node&);
  /// Whether the period could end without a new violation.
  [[nodiscard]] bool is_satisfied() const;
  void report_violations();
  void begin_period();
  /// Fails the test for each expected failure that has not occurred.
  void finish();

  bool links_may_close = false;  ///< otherwise only a fault of the scenario may end a link

 private:
  [[nodiscard]] bool is_violated(std::string_view rule_name) const;

  simulation& world_;
  exceptions no_exceptions_;
  exceptions* known_ = &no_exceptions_;
  std::vector<std::pair<std::string, std::unique_ptr<rule>>> rules_;
  std::vector<std::string> violated_;
  bool has_failed_ = false;
};

/// Whether the server has to process the message: a PONG has confirmed it (guarantee 4), its
/// publisher is still there, or it had arrived when the publisher left (guarantee 7).
[[nodiscard]] bool must_be_processed(const message&);
/// Whether the publisher's node knew the subscription (guarantee 4), and no connection on the way
/// has ended.
[[nodiscard]] bool is_owed(const simulation&, const message&, const subscription&);
/// Whether the subscription was gone before the period began. A subscription with a maximum lasts
/// beyond its UNSUB, until it has got that many messages.
[[nodiscard]] bool was_gone_in_period(const history&, const subscription&);
/// Whether the present permissions of the subscriber's user deny the message.
[[nodiscard]] bool is_denied(const simulation&, const message&, const subscription&);
/// Whether a server may have chosen this queue member for a message that its permissions deny.
[[nodiscard]] bool may_have_refused(const simulation&, const message&, const subscription& member);
/// Whether the choice of a queue member may have sent either message along an unusual path.
[[nodiscard]] bool may_take_detour(const simulation&, const delivery&, const message& overtaker);

/// The rules about each single delivery, in delivery_rules.cc.
void add_delivery_rules(checker&);
/// The order between publishers, in order_rule.cc.
void add_order_rule(checker&);
/// The rules about what must have happened by the end of a period, in progress_rules.cc.
void add_progress_rules(checker&);
/// The rules about retained messages and sessions, in mqtt_rules.cc.
void add_mqtt_rules(checker&);
/// The rule about requests during lame duck mode, in planned_stop_rule.cc.
void add_planned_stop_rule(checker&);
/// The rules about waits for a slow subscriber, in pressure_rules.cc.
void add_pressure_rules(checker&);
/// The rules about the keys of slow-consumer policies, in policy_rules.cc.
void add_policy_rules(checker&);
/// returns: the number in the header `Wirebird-Dropped`, or 0.
[[nodiscard]] std::size_t reported_loss(std::string_view headers);
/// returns: the headers as they were before the server added that one.
[[nodiscard]] std::string without_loss_notice(std::string_view headers);

/// A known fault of the product.
struct expected_failure {
  std::string_view test;  ///< `suite.name`
  std::string_view rule_name;
  std::string_view cause;
};
[[nodiscard]] std::vector<expected_failure> expected_failures();

}  // namespace wirebird::simulator
