#include "dataplane/broker/client/stream_shadows.hh"

#include "dataplane/broker/flow/memory/heap_rules.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/subjects/shadow.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <string>
#include <utility>

namespace wirebird::broker {

void stream_shadows::update(subscription& original, std::span<const stream_source> imports,
                            std::size_t& heap_bytes) {
  if (imports.empty() && !original.has_shadows) return;
  std::vector<shadow> before;
  if (auto known = by_original_.extract(&original)) before = std::move(known.mapped());
  const std::string_view subject = plain_subject(original.subject->text());
  const std::string_view queue =
      original.group == nullptr ? std::string_view() : original.group->text();
  std::vector<shadow> after;
  std::string key;
  for (const stream_source& source : imports) {
    if (!protocol::overlap(subject, source.rule->local())) continue;
    const auto same = std::ranges::find_if(
        before, [&source](const shadow& one) { return one.source.rule == source.rule; });
    if (same != before.end()) {
      interest_.set_filtered(*same->entry, original.filtered);
      after.push_back(std::exchange(*same, {}));
      continue;
    }
    const std::string exported =
        source.rule->to_importer.sources_of(protocol::intersection(subject, source.rule->local()));
    // No message can have a longer subject, and a peer would close the route for such a line.
    if (exported.empty() || exported.size() + queue.size() > control_line_bytes_max) continue;
    subscription& made = make_shadow({&original, source.rule.get()});
    made.weight = original.weight;
    interest_.add(made, table_subject(exported, source.exporter, key), queue);
    after.push_back({&made, source,
                     sizeof(shadow) + subscription_bytes(exported, queue, made.text(), copies_)});
    heap_bytes += after.back().heap_bytes;
  }
  for (const shadow& gone : before) {
    if (gone.entry != nullptr) interest_.retire(*gone.entry);
    heap_bytes -= gone.heap_bytes;
  }
  original.has_shadows = !after.empty();
  if (original.has_shadows) by_original_.emplace(&original, std::move(after));
}

}  // namespace wirebird::broker
