#pragma once

#include "tests/broker/links/link_network.hh"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace wirebird::broker {

/// Clients of each account on each server of a network, and a model of what they must receive.
///
/// Whatever happens to the links, a message arrives intact, in its own account, in the order of its
/// publisher, and at most once for each subscription and each queue group.
class link_traffic {
 public:
  link_traffic(link_network&, random&);

  /// Reads and checks what has arrived, and answers PINGs and requests.
  void receive();

  void change_any_subscription();
  void unsubscribe_all();
  void publish_any();
  /// Subscribes to a new inbox and sends a request right behind that.
  void request_any();

  /// The network is whole and settled: from now on, it owes messages to the present subscriptions.
  void begin_period();
  /// Every plain subscription that has lasted for the period has all its messages, and every
  /// request has its response.
  void expect_no_loss() const;
  /// Every queue group has all messages of the period, in the publisher's cluster if it has a
  /// member there. requires: no member has come or gone.
  void expect_groups_served() const;

 private:
  struct user {
    std::string name;
    std::size_t cluster;
    std::string account;
    wire* socket;
  };
  /// Its sid is its index.
  struct interest {
    std::size_t owner;
    std::string subject;
    std::string queue;
    bool is_active = true;
    std::map<std::pair<std::size_t, std::string>, std::size_t> last{};  ///< by sender and subject
  };
  /// Its payload begins with its index.
  struct message {
    std::size_t sender;
    std::string subject;
    std::string reply;
    std::string content;                          ///< headers and payload
    std::set<std::size_t> receivers{};            ///< sids
    std::map<std::string, std::size_t> groups{};  ///< the cluster of the member that got it
  };

  [[nodiscard]] std::string any_subject(bool may_be_wild);
  [[nodiscard]] bool is_for(const message&, const interest&) const;
  [[nodiscard]] std::string describe(std::size_t number, std::size_t sid) const;
  void send(std::size_t from, const std::string& text);
  void subscribe(std::size_t owner, const std::string& subject, const std::string& queue = "");
  void unsubscribe(std::size_t sid);
  void publish(std::size_t sender, const std::string& subject, const std::string& reply = "");
  void on_message(const std::vector<std::string>& words, const std::string& content);

  link_network& network_;
  random& choices_;
  std::vector<user> users_;
  std::vector<interest> interests_;
  std::vector<std::size_t> changing_;  ///< the active sids of change_any_subscription()
  std::vector<message> messages_;
  std::size_t first_message_ = 0;  ///< of the period, as the next
  std::size_t first_sid_ = 0;
};

}  // namespace wirebird::broker
