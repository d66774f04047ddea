#include "tests/simulator/storage/storage_engine.hh"

#include "protocol/mqtt/records.hh"

#include <algorithm>

namespace wirebird::simulator {

/// The leaf connection of one account. API calls of all accounts arrive on that of `$SYS`.
class storage_engine::link final : public client, private jetstream::uplink {
 public:
  link(simulation& world, node& server, const client_options& given, storage_engine& owner)
      : client(world, server, given, engine_port), engine_(owner) {
    may_be_closed = true;  // see on_end()
    send(R"(CONNECT {"server_id":"ENGINE","pass":"secret","user":")" + user + "\"}\r\n");
    if (!is_system()) engine_.accounts.at(user).connect(*this);
  }

 private:
  [[nodiscard]] bool is_system() const { return user == "$SYS"; }
  [[nodiscard]] bool awaits_answer() const override { return busy_until_ > time_.now(); }
  void drop_callbacks() override { engine_.fault = nullptr; }
  void on_end() override {
    if (was_closed()) world_.checks.on_engine_link_closed(home);
    if (!is_system()) engine_.accounts.at(user).wake();
  }

  void publish(const engine_message& sent) override {
    std::string line = (sent.headers.empty() ? "LMSG " : "HMSG ") + sent.subject + " ";
    if (const auto found = interest_.find(sent.subject);
        found != interest_.end() && !found->second.empty())
      line += "+ " + sent.reply + " " + found->second + " ";
    else if (!sent.reply.empty())
      line += sent.reply + " ";
    if (!sent.headers.empty()) line += std::to_string(sent.headers.size()) + " ";
    send(line + std::to_string(sent.headers.size() + sent.payload.size()) + "\r\n" + sent.headers +
         sent.payload + "\r\n");
  }
  void set_interest(const std::string& subject, bool is_wanted) override {
    send((is_wanted ? "LS+ " : "LS- ") + subject + "\r\n");
  }
  [[nodiscard]] bool has_subscriber(const std::string& subject) const override {
    return is_open() && interest_.contains(subject);
  }

  std::size_t parse(std::string_view unparsed) override {
    const std::size_t end = unparsed.find("\r\n");
    if (end == std::string_view::npos) return 0;
    const std::vector<std::string> words = split(unparsed.substr(0, end), ' ');
    const std::string& verb = words.at(0);
    if (verb == "PING") send("PONG\r\n");
    if (verb == "LS+") interest_[words.at(1)] = words.size() > 2 ? words[2] : "";
    if (verb == "LS-") interest_.erase(words.at(1));
    if (verb.starts_with("LS") && !is_system()) engine_.accounts.at(user).wake();
    if (!verb.ends_with("MSG")) return end + 2;
    const std::size_t total = std::stoul(words.back());
    if (unparsed.size() < end + total + 4) return 0;
    const bool has_headers = verb == "HMSG";
    const std::size_t header_bytes = has_headers ? std::stoul(words[words.size() - 2]) : 0;
    const std::string content(unparsed.substr(end + 2, total));
    engine_message request{words[1], words.size() > (has_headers ? 4U : 3U) ? words[2] : "",
                           content.substr(0, header_bytes), content.substr(header_bytes)};
    busy_until_ = std::max(busy_until_,
                           time_.now() + engine_.delay + (is_system() ? 0s : engine_.write_delay));
    world_.responses.after(busy_until_ - time_.now(),
                           [this, delayed = std::move(request)] { answer(delayed); });
    return end + total + 4;
  }

  void answer(const engine_message& request) {
    if (!is_open()) return;
    const storage_fault chosen = engine_.fault ? engine_.fault(request) : storage_fault::none;
    if (chosen == storage_fault::lost_request) return;
    const std::string name =
        is_system()
            ? text_in(protocol::mqtt::header_value(request.headers, "Nats-Request-Info"), "acc")
            : user;
    const std::optional<std::string> response =
        chosen == storage_fault::unavailable
            ? api_error(10008, "JetStream system temporarily unavailable")
            : engine_.accounts.at(name).handle(request);
    if (response && !request.reply.empty() && chosen != storage_fault::lost_response)
      publish({.subject = request.reply, .payload = *response});
  }

  storage_engine& engine_;
  std::map<std::string, std::string> interest_;  ///< the queue name, if any, by subject
  instant busy_until_{};
};

storage_engine::storage_engine(simulation& world, std::size_t node_number)
    : world_(world), machine_(world.add_machine()) {
  for (const std::string& name : world.accounts.names) accounts.try_emplace(name, world.time);
  if (accounts.empty()) accounts.try_emplace("$G", world.time);
  dial(node_number);
  world.settle();
}

void storage_engine::dial(std::size_t node_number) {
  const auto open = [&](const std::string& account) {
    links_.push_back(&world_.connect_as<link>(
        node_number, {.user = account, .worker = 0, .machine = machine_}, *this));
  };
  open("$SYS");
  for (const auto& [name, streams] : accounts) open(name);
}

void storage_engine::restart(duration pause, std::size_t node_number) {
  for (client* const each : std::exchange(links_, {})) each->reset();
  world_.responses.after(pause, [this, node_number] {
    if (links_.empty()) dial(node_number);
  });
}

bool storage_engine::has_lost_link() const {
  return !std::ranges::all_of(links_, &client::is_open);
}

std::size_t storage_engine::consumers() const {
  std::size_t count = 0;
  for (const auto& [account, stored] : accounts)
    for (const auto& [name, stream] : stored.streams) count += stream.consumers.size();
  return count;
}

}  // namespace wirebird::simulator
