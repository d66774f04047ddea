#include "tests/simulator/checker/history.hh"

#include "protocol/subject.hh"
#include "tests/simulator/clients/client.hh"
#include "tests/simulator/nodes/node.hh"

#include <charconv>

namespace wirebird::simulator {

message& history::add(message made) {
  made.number = messages.size();
  made.sent = stamp();
  return messages.emplace_back(std::move(made));
}

subscription& history::add(subscription made) {
  made.sid = subscriptions.size();
  made.sent = stamp();
  if (!made.owner->is_open()) made.ended = made.sent;
  return subscriptions.emplace_back(std::move(made));
}

message* history::find_message(std::string_view payload) {
  std::size_t number = SIZE_MAX;
  if (payload.starts_with('#'))
    std::from_chars(payload.data() + 1, payload.data() + payload.size(), number);
  return number < messages.size() ? &messages[number] : nullptr;
}

std::string history::subject_in(const std::string& account, const message& sent) const {
  if (sent.response_to != nullptr && sent.response_to->publisher->account == account)
    return sent.response_to->inbox->subject;
  const std::string& origin = sent.publisher->account;
  if (origin == account) return sent.subject;
  for (const import_options& each : accounts_.imports) {
    if (each.is_service) {
      if (each.importer == origin && each.exporter == account &&
          protocol::matches(each.prefix + each.subject, sent.subject))
        return sent.subject.substr(each.prefix.size());
    } else if (each.exporter == origin && each.importer == account &&
               protocol::matches(each.subject, sent.subject)) {
      return each.prefix + sent.subject;
    }
  }
  return "";
}

bool history::matches(const message& sent, const subscription& to) const {
  if (sent.publisher == to.owner && !to.owner->options.has_echo) return false;
  const std::string subject = subject_in(to.owner->account, sent);
  return !subject.empty() && protocol::matches(to.subject, subject);
}

std::string payload_of(const message& sent) {
  static const std::string letters = [] {
    std::string made(8191, ' ');
    random choices(1);
    for (char& each : made) each = static_cast<char>('a' + choices.below(26));
    return made;
  }();
  std::string payload = "#" + std::to_string(sent.number) + " ";
  while (payload.size() < sent.bytes)
    payload.append(letters, sent.number % 4093, sent.bytes - payload.size());
  return payload;
}

std::string describe(const client& one) {
  return "client " + std::to_string(one.number) + " (" + one.user + "@" + one.home.name + ")";
}

std::string describe(const message& sent) {
  return "#" + std::to_string(sent.number) + " on " + sent.subject + " from " +
         describe(*sent.publisher);
}

std::string describe(const message& sent, const subscription& to) {
  return describe(sent) + " for SUB " + to.subject + " " + to.queue + " " + std::to_string(to.sid) +
         " of " + describe(*to.owner);
}

}  // namespace wirebird::simulator
