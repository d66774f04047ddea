#include "tests/broker/links/link_traffic.hh"

#include "protocol/subject.hh"

#include <iterator>
#include <sstream>
#include <utility>

namespace wirebird::broker {

link_traffic::link_traffic(link_network& network, random& choices)
    : network_(network), choices_(choices) {
  for (linked_server& node : network.nodes) {
    for (std::size_t i = 0; i < 2 * simulated_accounts.size(); ++i) {
      const std::size_t number = users_.size();
      const std::string account = simulated_accounts[i % simulated_accounts.size()];
      users_.push_back({node.name + "/" + account + std::to_string(number), node.cluster, account,
                        &node.accept_client()});
      send(number, R"(CONNECT {"headers":true,)" + login_as(account).substr(1) + "\r\n");
      subscribe(number, "service." + std::to_string(number));
    }
  }
}

void link_traffic::send(std::size_t from, const std::string& text) {
  network_.trace(users_[from].name, "server", text);
  users_[from].socket->send(text);
}

std::string link_traffic::any_subject(bool may_be_wild) {
  static constexpr std::array<const char*, 5> endings{".x", ".y", ".x.y", ".*", ".>"};
  const std::string first = choices_.chance(1, 2) ? "a" : "b";
  return first + endings[choices_.below(may_be_wild ? 5 : 3)];
}

void link_traffic::subscribe(std::size_t owner, const std::string& subject,
                             const std::string& queue) {
  send(owner, "SUB " + subject + " " + queue + " " + std::to_string(interests_.size()) + "\r\n");
  interests_.push_back({owner, subject, queue});
}

void link_traffic::unsubscribe(std::size_t sid) {
  if (std::exchange(interests_[sid].is_active, false))
    send(interests_[sid].owner, "UNSUB " + std::to_string(sid) + "\r\n");
}

void link_traffic::change_any_subscription() {
  // About one for each user, so that a subject often gets its first and loses its last one.
  if (const std::size_t place = choices_.below(2 * users_.size()); place < changing_.size()) {
    unsubscribe(changing_[place]);
    changing_[place] = changing_.back();
    return changing_.pop_back();
  }
  static constexpr std::array<const char*, 5> queues{"", "", "g", "g", "h"};
  const std::size_t owner = choices_.below(users_.size());
  const std::string subject = any_subject(true);
  changing_.push_back(interests_.size());
  subscribe(owner, subject, queues[choices_.below(queues.size())]);
}

void link_traffic::unsubscribe_all() {
  for (std::size_t sid = 0; sid < interests_.size(); ++sid) unsubscribe(sid);
  changing_.clear();
}

void link_traffic::publish(std::size_t sender, const std::string& subject,
                           const std::string& reply) {
  const std::string headers = choices_.chance(1, 4) ? "NATS/1.0\r\nKey: value\r\n\r\n" : "";
  // Payloads above 4096 bytes are shared instead of copied.
  const std::string content = headers + "#" + std::to_string(messages_.size()) +
                              std::string(choices_.chance(1, 30) ? 5000 : 1, '.');
  const std::string sizes = (headers.empty() ? "" : std::to_string(headers.size()) + " ") +
                            std::to_string(content.size());
  send(sender, (headers.empty() ? "PUB " : "HPUB ") + subject + " " + reply + " " + sizes + "\r\n" +
                   content + "\r\n");
  messages_.push_back({sender, subject, reply, content});
}

void link_traffic::publish_any() {
  const std::size_t sender = choices_.below(users_.size());
  const std::string subject = any_subject(false);
  for (std::uint64_t left = 1 + choices_.below(3); left > 0; --left) publish(sender, subject);
}

void link_traffic::request_any() {
  const std::size_t sender = choices_.below(users_.size());
  const std::string inbox = "inbox." + std::to_string(interests_.size());
  subscribe(sender, inbox);
  publish(sender, "service." + std::to_string(choices_.below(users_.size())), inbox);
}

void link_traffic::receive() {
  for (const user& each : users_) {
    if (each.socket->received.empty()) continue;
    const std::string text = std::exchange(each.socket->received, {});
    network_.trace("server", each.name, text);
    for (std::size_t at = 0; at < text.size();) {
      const std::string line = text.substr(at, text.find("\r\n", at) - at);
      at += line.size() + 2;
      if (line == "PING") each.socket->send("PONG\r\n");
      if (line == "PING" || line.starts_with("INFO ")) continue;
      ASSERT_TRUE(line.starts_with("MSG ") || line.starts_with("HMSG "))
          << each.name << ": " << line;
      std::istringstream input(line);
      const std::vector<std::string> words{std::istream_iterator<std::string>(input), {}};
      const std::size_t size = std::stoul(words.back());
      on_message(words, text.substr(at, size));
      at += size + 2;
    }
  }
}

bool link_traffic::is_for(const message& sent, const interest& wanted) const {
  return protocol::matches(wanted.subject, sent.subject) &&
         users_[sent.sender].account == users_[wanted.owner].account;
}

std::string link_traffic::describe(std::size_t number, std::size_t sid) const {
  const message& sent = messages_[number];
  const interest& wanted = interests_[sid];
  return "#" + std::to_string(number) + " on " + sent.subject + " from " +
         users_[sent.sender].name + " for sid " + std::to_string(sid) + " of " +
         users_[wanted.owner].name + ", " + wanted.subject + " " + wanted.queue;
}

void link_traffic::on_message(const std::vector<std::string>& words, const std::string& content) {
  const std::size_t number = std::stoul(content.substr(content.find('#') + 1));
  const std::size_t sid = std::stoul(words[2]);
  const std::string reply = words.size() == (words[0] == "MSG" ? 5U : 6U) ? words[3] : "";
  message& sent = messages_.at(number);
  interest& wanted = interests_.at(sid);
  ASSERT_TRUE(words[1] == sent.subject && reply == sent.reply && content == sent.content)
      << "changed: " << describe(number, sid) << ": " << testing::PrintToString(words);
  ASSERT_TRUE(is_for(sent, wanted)) << "misdirected: " << describe(number, sid);
  ASSERT_TRUE(sent.receivers.insert(sid).second) << "twice: " << describe(number, sid);
  if (wanted.queue.empty()) {
    ASSERT_LE(std::exchange(wanted.last[{sent.sender, sent.subject}], number), number)
        << "overtaken: " << describe(number, sid);
  } else {
    ASSERT_TRUE(sent.groups.emplace(wanted.queue, users_[wanted.owner].cluster).second)
        << "twice in its group: " << describe(number, sid);
  }
  if (!reply.empty()) publish(wanted.owner, reply);
}

void link_traffic::begin_period() {
  first_message_ = messages_.size();
  first_sid_ = interests_.size();
}

void link_traffic::expect_no_loss() const {
  for (std::size_t sid = 0; sid < interests_.size(); ++sid) {
    const interest& wanted = interests_[sid];
    const bool is_owed = sid < first_sid_ || wanted.subject.starts_with("inbox.");
    if (!is_owed || !wanted.is_active || !wanted.queue.empty()) continue;
    for (std::size_t number = first_message_; number < messages_.size(); ++number) {
      if (!is_for(messages_[number], wanted)) continue;
      ASSERT_TRUE(messages_[number].receivers.contains(sid)) << "lost: " << describe(number, sid);
    }
  }
}

void link_traffic::expect_groups_served() const {
  for (const std::size_t sid : changing_) {
    const interest& member = interests_[sid];
    for (std::size_t number = first_message_; number < messages_.size(); ++number) {
      const message& sent = messages_[number];
      if (member.queue.empty() || !is_for(sent, member)) continue;
      ASSERT_TRUE(sent.groups.contains(member.queue)) << "lost: " << describe(number, sid);
      const std::size_t home = users_[sent.sender].cluster;
      ASSERT_TRUE(users_[member.owner].cluster != home || sent.groups.at(member.queue) == home)
          << "left its cluster: " << describe(number, sid);
    }
  }
}

}  // namespace wirebird::broker
