#include "control/commands/register/presence.hh"

#include "control/commands/command_line.hh"

#include <array>
#include <chrono>
#include <ctime>
#include <optional>
#include <utility>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

namespace wirebird::commands {

namespace {

/// A server that is silent for so long counts as lost.
constexpr std::chrono::seconds server_silence_max{3};

/// RFC 3339.
std::string time_now() {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%FT%TZ", gmtime_r(&now, &parts))};
}

}  // namespace

presence::presence(connect_settings tier, control::server_entry instance, std::string prefix)
    : settings_(std::move(tier)),
      servers_(settings_),
      instance_(std::move(instance)),
      prefix_(std::move(prefix)),
      started_(time_now()) {
  settings_.timeout = server_silence_max;
  settings_.shuffles_servers = false;  // the pool does that
}

void presence::announce() {
  if (!link_) move_on();
  try {
    serve();
  } catch (const failure&) {
    link_.reset();
    throw;
  }
  if (link_->current().is_lame_duck()) move_on();
}

void presence::move_on() {
  settings_.servers = servers_.candidates();
  auto next = std::make_unique<connection>(settings_);
  servers_.learn_from(next->current());
  for (const std::string& verb : {prefix_ + ".PING", prefix_ + ".INFO", prefix_ + ".STATS"}) {
    const std::string by_name = verb + '.' + instance_.name;
    next->subscribe(verb, "");
    next->subscribe(by_name, "");
    next->subscribe(by_name + '.' + instance_.id, "");
  }
  next->flush();
  link_ = std::move(next);
}

void presence::serve() {
  const auto begin = connection::clock::now();
  if (begin >= next_ping_) {
    link_->flush();
    next_ping_ = begin + std::chrono::seconds(1);
  }
  const auto end = connection::clock::now() + std::chrono::milliseconds(100);
  while (connection::clock::now() < end)
    if (const std::optional<message> question = link_->next(end)) answer(*question);
  servers_.learn_from(link_->current());
}

void presence::answer(const message& question) {
  if (question.reply.empty()) return;
  boost::json::object said{{"type", "io.nats.micro.v1.ping_response"},
                           {"name", instance_.name},
                           {"id", instance_.id},
                           {"version", instance_.version}};
  said["metadata"].emplace_object()["http"] = instance_.http;
  if (question.subject.starts_with(prefix_ + ".INFO")) {
    said["type"] = "io.nats.micro.v1.info_response";
    said["description"] = "HTTP server at " + instance_.http;
    said["endpoints"].emplace_array();
  } else if (question.subject.starts_with(prefix_ + ".STATS")) {
    said["type"] = "io.nats.micro.v1.stats_response";
    said["started"] = started_;
    said["endpoints"].emplace_array();
  }
  link_->publish(question.reply, "", "", boost::json::serialize(said));
}

}  // namespace wirebird::commands
