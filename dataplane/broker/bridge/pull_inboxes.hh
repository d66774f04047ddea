#pragma once

#include "dataplane/broker/subjects/account.hh"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::broker {

class heap_rules;
class reply_mappings;
class subscriptions;

/// The subscriptions on which clients and leaf nodes wait for messages that they pull through a
/// service import. One worker.
///
/// JetStream serves a pull as long as there is interest in its reply subject, and the interest in
/// ordinary mapped replies never ends. So each of these subscriptions gets a reply prefix of its
/// own, which is wanted in the exporter's account exactly as long as the subscription exists.
class pull_inboxes {
 public:
  pull_inboxes(const heap_rules& heap, subscriptions& interest,
               const reply_mappings& replies) noexcept
      : heap_(heap), interest_(interest), replies_(replies) {}

  /// `subject`: as the exporter gets it.
  [[nodiscard]] static bool is_pull(std::string_view subject) noexcept {
    return subject.starts_with("$JS.") &&
           subject.find(".API.CONSUMER.MSG.NEXT.") != std::string_view::npos;
  }
  /// Announces the connection's subscription to `reply` in the exporter's account. returns: the
  /// number for reply_mapping::inbox; 0 if the ordinary prefix has to serve.
  [[nodiscard]] std::uint32_t announce(std::uint64_t connection, account_id requester,
                                       std::string_view reply, account_id exporter);
  void on_unsubscribed(std::uint64_t connection, std::string_view subject);
  void on_closed(std::uint64_t connection);

 private:
  struct inbox {
    std::uint32_t number = 0;
    std::vector<account_id> exporters;
  };
  /// By connection id and subject.
  using inbox_map = std::map<std::pair<std::uint64_t, std::string>, inbox>;

  /// returns: the subject of the connection's subscription that matches; empty if it has none.
  [[nodiscard]] std::string subscription_for(std::uint64_t connection, account_id,
                                             std::string_view reply);
  void set_interest(const inbox&, account_id exporter, bool is_wanted);
  inbox_map::iterator withdraw(inbox_map::iterator);

  const heap_rules& heap_;
  subscriptions& interest_;
  const reply_mappings& replies_;
  inbox_map inboxes_;
  std::uint32_t last_number_ = 0;
};

}  // namespace wirebird::broker
