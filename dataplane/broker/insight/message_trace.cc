#include "dataplane/broker/insight/message_trace.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/limits.hh"
#include "protocol/json_writer.hh"

#include <utility>

namespace wirebird::broker {

namespace {

/// nats-server numbers the kinds of connections: 0 is a client.
int traced_kind(link_class of) noexcept {
  if (of == link_class::none) return 0;
  if (of == link_class::route) return 1;
  return of == link_class::gateway ? 2 : 4;
}

void add_traced_connection(protocol::json_object_writer& entry, const client_identity& connection) {
  entry.add("kind", traced_kind(connection.link));
  entry.add("cid", connection.id);
  entry.add_if_set("name", connection.name);
}

}  // namespace

protocol::json_object_writer message_trace::begin_entry(std::string_view type) const {
  protocol::json_object_writer entry;
  entry.add("type", type);
  entry.add("ts", time_);
  return entry;
}

void message_trace::add(protocol::json_object_writer&& entry) {
  const std::string text = std::move(entry).finish();
  const std::size_t before = record_.entry_bytes.fetch_add(text.size() + 1);
  if (before + text.size() < trace_entry_bytes_max) entries_.append(",").append(text);
}

void message_trace::add_ingress(const client_identity& from, std::string_view account,
                                std::string_view subject) {
  protocol::json_object_writer entry = begin_entry("in");
  add_traced_connection(entry, from);
  entry.add("acc", account);
  entry.add("subj", subject);
  ingress_ = std::move(entry).finish();
}

void message_trace::set_ingress_error(std::string_view text) {
  WIREBIRD_ASSERT(!ingress_.empty());
  ingress_.pop_back();
  ingress_.append(R"(,"error":)");
  protocol::append_json_string(ingress_, text);
  ingress_.push_back('}');
}

void message_trace::add_mapping(std::string_view to) {
  protocol::json_object_writer entry = begin_entry("sm");
  entry.add("to", to);
  add(std::move(entry));
}

void message_trace::add_stream_export(std::string_view account, std::string_view to) {
  protocol::json_object_writer entry = begin_entry("se");
  entry.add("acc", account);
  entry.add("to", to);
  add(std::move(entry));
}

void message_trace::add_service_import(std::string_view account, std::string_view from,
                                       std::string_view to) {
  protocol::json_object_writer entry = begin_entry("si");
  entry.add("acc", account);
  entry.add("from", from);
  entry.add("to", to);
  add(std::move(entry));
}

void message_trace::add_storage(std::string_view stream, std::string_view subject,
                                bool has_no_interest, std::string_view error) {
  protocol::json_object_writer entry = begin_entry("js");
  entry.add("stream", stream);
  entry.add_if_set("subject", subject);
  if (has_no_interest) entry.add("nointerest", true);
  entry.add_if_set("error", error);
  add(std::move(entry));
}

void message_trace::add_egress(const egress& step) {
  protocol::json_object_writer entry = begin_entry("eg");
  add_traced_connection(entry, step.to);
  entry.add_if_set("hop", step.hop);
  entry.add_if_set("acc", step.account);
  entry.add_if_set("sub", step.subscription);
  entry.add_if_set("queue", step.queue);
  entry.add_if_set("error", step.error);
  add(std::move(entry));
}

std::string message_trace::next_hop() {
  const std::string number = std::to_string(record_.hops.fetch_add(1) + 1);
  return record_.hop.empty() ? number : record_.hop + "." + number;
}

std::unique_ptr<trace_record> message_trace::finish() {
  if (!ingress_.empty()) {
    record_.first_entries = ingress_ + entries_;
  } else if (!entries_.empty()) {
    // No worker follows the list before the last count is gone, so the link may come second.
    auto* const own = new trace_record::part{std::move(entries_)};
    own->next = record_.parts.exchange(own);
  }
  if (record_.holders.fetch_sub(1) != 1) return nullptr;
  std::unique_ptr<trace_record> whole(&record_);
  while (const std::unique_ptr<trace_record::part> next{whole->parts.load()}) {
    whole->first_entries += next->entries;
    whole->parts = next->next;
  }
  return whole;
}

}  // namespace wirebird::broker
