// Publishes so many messages of one workload through a broker in memory, for perf/run instructions
// to count: bytes in, bytes out, no transport.
#include "dataplane/crossing/mesh.hh"
#include "perf/counts/bench_support.hh"
#include "perf/counts/broker_in_memory.hh"
#include "perf/counts/mixed_path.hh"

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {
namespace {

/// What turns the published subject into that of the subscribers.
enum class detour : std::uint8_t { none, mapping, stream_import, service_import };

struct workload {
  std::string_view name;
  std::size_t rounds = 20;
  std::size_t messages = 500;  // a round
  std::size_t payload = 16;
  std::size_t subscribers = 1;
  std::size_t subjects = 1;  // in turn
  std::string_view queue{};
  std::string_view reply{};
  bool one_by_one = false;  // each arrives in an iteration of its own
  bool across = false;      // the subscribers are on another worker
  detour through = detour::none;
};

const std::vector<workload> workloads{
    {.name = "to 1"},
    {.name = "to 1, with a reply", .reply = "_INBOX.0123456789.1"},
    {.name = "to 1, 1 KiB", .payload = 1024},
    {.name = "to 1, 64 KiB", .messages = 16, .payload = 64 * 1024},
    {.name = "to 1, 1 MiB", .rounds = 5, .messages = 4, .payload = 1024 * 1024},
    {.name = "to 8", .subscribers = 8},
    {.name = "to 1000, 128 B", .rounds = 3, .messages = 100, .payload = 128, .subscribers = 1000},
    {.name = "to 1, 50 subjects in turn", .subjects = 50},
    {.name = "to one of a queue group of 4", .subscribers = 4, .queue = "q"},
    {.name = "to 1, one PUB a read", .rounds = 2, .one_by_one = true},
    {.name = "to 1 on another worker", .across = true},
    {.name = "to 1 on another worker, 50 subjects in turn", .subjects = 50, .across = true},
    {.name = "to 1 through a mapping", .through = detour::mapping},
    {.name = "to 1 through a stream import", .through = detour::stream_import},
    {.name = "to 1 through a service import, with a reply",
     .reply = "_INBOX.0123456789.1",
     .through = detour::service_import},
};

constexpr std::size_t first_sid = 100;  // three digits all

std::string subject_of(const workload& what, std::size_t message) {
  return "bench." + std::to_string(message % what.subjects);
}

/// `$G` imports from itself, which takes the same path and needs no login.
options rules_for(detour through) {
  if (through == detour::none) return {};
  accounts::account global{.name = std::string(accounts::global_name)};
  std::string error;
  const auto forward = protocol::subject_transform::reversible("bench.*", "other.*", error)
                           .value_or(protocol::subject_transform());
  if (through == detour::mapping) {
    protocol::subject_mapping mapping("bench.*");
    error = mapping.add("other.$1", 100, "");
    global.mappings = protocol::subject_mappings({mapping});
  } else if (through == detour::stream_import) {
    global.stream_exports = {{"bench.*"}};
    global.stream_imports = {{global.name, "bench.*", forward.reversed(), forward}};
  } else {
    global.service_exports = {{"other.*"}};
    global.service_imports = {{global.name, "other.*", forward}};
  }
  bench::require(error.empty(), "the transform is invalid");
  options rules;
  rules.account_table = std::make_shared<const accounts::account_table>(
      accounts::account_list{std::make_shared<const accounts::account>(global)},
      accounts::default_system_name);
  return rules;
}

// What arrives between two iterations.
std::vector<std::string> publishes(const workload& what) {
  std::vector<std::string> texts(what.one_by_one ? what.messages : 1);
  for (std::size_t i = 0; i < what.messages; ++i) {
    std::string& text = texts[i % texts.size()];
    text.append("PUB ").append(subject_of(what, i)).append(" ");
    if (!what.reply.empty()) text.append(what.reply).append(" ");
    text.append(std::to_string(what.payload)).append("\r\n");
    text.append(what.payload, 'x').append("\r\n");
  }
  return texts;
}

// `rounds`: 0 only sets everything up.
void run(const workload& what, std::size_t rounds) {
  crossing::mesh lanes(2);
  const crossing::peer_workers alone;
  worker from(what.across ? 1 : 1 + what.subscribers, what.across ? lanes.peers_of(0) : alone,
              rules_for(what.through));
  worker other(what.across ? what.subscribers : 0, what.across ? lanes.peers_of(1) : alone);
  worker& to = what.across ? other : from;
  const std::size_t first = what.across ? 0 : 1;
  for (std::size_t i = 0; i < what.subscribers; ++i)
    for (std::size_t each = 0; each < what.subjects; ++each)
      to.say(first + i, (what.through == detour::none ? "SUB bench." : "SUB other.") +
                            std::to_string(each) + " " + std::string(what.queue) + " " +
                            std::to_string(first_sid + each) + "\r\n");
  from.iterate();

  const auto taken = [&] {
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < what.subscribers; ++i) sum += to.taken(first + i);
    return sum;
  };
  const std::vector<std::string> texts = publishes(what);
  const std::size_t copies = what.queue.empty() ? what.subscribers : 1;
  for (std::size_t i = 0; i < rounds; ++i)
    for (const std::string& text : texts) {
      // A MSG is as long as its PUB, but for the sid and a blank.
      const std::size_t wanted = copies * (text.size() + what.messages / texts.size() * 4);
      const std::uint64_t before = taken();
      from.hear(0, text);
      from.iterate();
      while (taken() < before + wanted) {
        if (what.across) to.iterate();
        from.settle(0);
      }
    }
}

}  // namespace
}  // namespace wirebird::broker

// Without a name it lists the workloads, each behind its number of messages. A second word: only
// the set-up.
int main(int count, char** arguments) {
  const std::string_view wanted = count > 1 ? arguments[1] : "";
  bool is_known = wanted.empty();
  for (const auto& each : wirebird::broker::mixed_workloads()) {
    if (wanted.empty()) std::printf("%zu %s\n", each.messages, std::string(each.name).c_str());
    if (each.name != wanted) continue;
    is_known = true;
    wirebird::broker::run_mixed(each, count > 2);
  }
  for (const auto& each : wirebird::broker::workloads) {
    if (wanted.empty())
      std::printf("%zu %s\n", each.rounds * each.messages, std::string(each.name).c_str());
    if (each.name != wanted) continue;
    is_known = true;
    wirebird::broker::run(each, count > 2 ? 0 : each.rounds);
  }
  return is_known ? 0 : 2;
}
