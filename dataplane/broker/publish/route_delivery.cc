#include "dataplane/broker/publish/route_delivery.hh"

#include "dataplane/broker/flow/publisher.hh"
#include "dataplane/broker/flow/reply_permits.hh"
#include "dataplane/broker/publish/link_output.hh"
#include "dataplane/broker/publish/run_writer.hh"
#include "protocol/route/gateway.hh"
#include "protocol/route/writer.hh"

#include <algorithm>
#include <bit>
#include <cstring>

namespace wirebird::broker {

namespace {

/// returns: the groups that a message is for, with a blank between two.
std::string_view names_for(std::size_t message, std::span<const chosen_group> groups,
                           std::string& joined) {
  const auto has_it = [message](const chosen_group& one) {
    return (one.messages >> message & 1) != 0;
  };
  if (groups.size() == 1) return has_it(groups.front()) ? groups.front().name : std::string_view();
  joined.clear();
  for (const chosen_group& one : groups)
    if (has_it(one)) joined.append(joined.empty() ? "" : " ").append(one.name);
  return joined;
}

/// returns: the messages for which a peer would close the link if they had this subject. A stream
/// import may lengthen the subject of a message whose line was just short enough.
message_set too_long_with(std::string_view subject, const protocol::publish_run& run) noexcept {
  message_set found = 0;
  if (subject.size() <= run.subject().size()) return found;
  for (std::size_t i = 0; i < run.size(); ++i)
    if (subject.size() + protocol::bare_reply(run.reply(i)).size() > control_line_bytes_max)
      found |= message_set{1} << i;
  return found;
}

}  // namespace

route_delivery::route_delivery(flow_state& shared, publication& message, std::size_t links,
                               instant now)
    : flow_(shared),
      message_(message),
      now_(now),
      shares_(message.run.is_large() &&
              (message.stored != nullptr || (links > 1 && message.store(shared)))) {}

message_set route_delivery::to(const target& at, bool plain, std::span<const chosen_group> groups,
                               std::string& names) {
  if (message_.from.trace != nullptr) [[unlikely]]
    return to_traced(at, plain, groups, names);
  if (at.link.replaces_requester &&
      (message_.run.has_headers() || at.link.has_payload_limit || at.link.api != nullptr))
    return to_other_account(at, plain, groups, names);
  return write(at, plain, groups, names);
}

message_set route_delivery::write(const target& at, bool plain,
                                  std::span<const chosen_group> groups, std::string& names) {
  if (at.link.connection == nullptr) return 0;
  subscriber& route = *at.link.connection;
  const protocol::publish_run& run = message_.run;
  if (route.lags()) [[unlikely]] {
    const std::string_view subject = at.subject.empty() ? run.subject() : at.subject;
    if (route.drops_for_engine({subject, run.reply(0), run.size(), run.total_size()}, message_.from,
                               now_))
      return first_messages(run.size());
  }
  if (!make_room(route)) return 0;
  const message_set too_long = too_long_with(at.subject, run);
  // Names of groups, a prefix, or the header size of LMSG would stand within a tail with a reply.
  const bool fits_the_front =
      std::ranges::all_of(
          groups,
          [&run](const chosen_group& one) { return one.messages == first_messages(run.size()); }) &&
      (!run.has_reply() || (groups.empty() && !changes_replies(at) && origin_for(at).empty()));
  if (keeps_tails(route) && fits_the_front && too_long == 0) {
    const std::size_t done = write_all(route, at, names_for(0, groups, names));
    finish(route, at.account, first_messages(done), run.total_size(0, done), done == run.size());
    return first_messages(done);
  }
  message_set written = 0;
  std::size_t bytes = 0;
  std::size_t done = 0;
  for (; done < run.size(); ++done) {
    const std::string_view queues = names_for(done, groups, names);
    if (queues.empty() && !plain) continue;
    if ((too_long >> done & 1) != 0) {
      flow_.counts.import_messages_lost.add();
      continue;
    }
    const run_message& next = run[done];
    if (keeps_tails(route) ? !write_with_tail(route, at, queues, next)
                           : !write_one(route, at, queues, next))
      break;
    if (at.link.takes_bare_replies && protocol::is_routed_reply(run.reply(done)))
      flow_.routed.remember(route.id(), run.reply(done), now_);
    written |= message_set{1} << done;
    bytes += run[done].total_size;
  }
  finish(route, at.account, written, bytes, done == run.size());
  return written;
}

bool route_delivery::make_room(subscriber& route) {
  if (!route.is_open()) return false;
  const bool has_room = !flow_.memory_use.output_is_full() || flow_.eviction.make_room(now_);
  if (!route.is_open()) return false;
  if (!has_room) route.on_delivery_failed(now_);
  return has_room;
}

bool route_delivery::keeps_tails(const subscriber& route) const noexcept {
  return !shares_ && (route.terms().headers || !message_.run.has_headers());
}

void route_delivery::finish(subscriber& route, account_state& account, message_set written,
                            std::size_t bytes, bool is_all) {
  const auto count = static_cast<std::size_t>(std::popcount(written));
  count_link_output(flow_.counts, account, route.terms().link, count, bytes);
  if (reply_permits* const permits = route.terms().replies) [[unlikely]] {
    for (message_set left = written; left != 0; left &= left - 1) {
      const std::string_view reply =
          message_.run.reply(static_cast<std::size_t>(std::countr_zero(left)));
      if (!reply.empty() && !permits->grant(reply, now_, !flow_.heap.is_full()))
        flow_.counts.reply_permissions_dropped.add();
    }
  }
  if (count > 0) route.on_delivered(count, bytes, false, message_.received, now_);
  if (!is_all) return route.on_delivery_failed(now_);
  if (route.lags()) [[unlikely]]
    route.throttle_publisher(message_.from, now_);
  if (message_.from.is_watched) [[unlikely]]
    route.show_pace(message_.from, now_);
}

bool route_delivery::changes_replies(const target& at) const noexcept {
  if (!at.link.reply_prefix.empty()) return !flow_.recent->empty();
  return at.link.takes_bare_replies && protocol::is_routed_reply(message_.run.reply(0));
}

std::string_view route_delivery::origin_for(const target& at) const noexcept {
  const link_source* const source = message_.from.link;
  return at.link.takes_origins && source != nullptr ? source->origin_name() : std::string_view();
}

protocol::route_message_op route_delivery::line_of(const target& at, const run_message& next,
                                                   std::string_view queues) const noexcept {
  protocol::route_message_op line;
  line.origin = origin_for(at);
  if (at.link.names_account) line.account = at.account.name;
  line.subject = at.subject.empty() ? message_.run.subject() : at.subject;
  line.reply = {message_.run.text() + next.tail, next.reply_bytes};
  if (protocol::is_routed_reply(line.reply)) {
    if (at.link.takes_bare_replies) line.reply = protocol::bare_reply(line.reply);
  } else if (!line.reply.empty() && !at.link.reply_prefix.empty() &&
             flow_.recent->covers(at.account.id, line.reply)) {
    line.reply_prefix = at.link.reply_prefix;
  }
  line.queues = queues;
  line.header_size = next.header_size;
  line.total_size = next.total_size;
  line.has_headers = message_.run.has_headers();
  return line;
}

/// The front is the same for all messages, and the run has the rest of each line.
std::size_t route_delivery::write_all(subscriber& route, const target& link,
                                      std::string_view queues) {
  protocol::route_message_op front = line_of(link, message_.run[0], queues);
  front.reply = front.reply_prefix = {};
  const std::size_t front_bytes = protocol::size_of_front(front);
  const std::size_t count = message_.run.size();
  const std::size_t bytes = message_.run.text_bytes(0, count) + count * front_bytes;
  const std::size_t done =
      write_run(route.output(), message_.run, 0, count, front_bytes, bytes,
                [&front](char* at) { return protocol::write_front(at, front); });
  if (done == count || count > 1) return done;
  // A line and a payload that fill more than a block: a large message is the only one of its run.
  return write_one(route, link, queues, message_.run[0]) ? 1 : 0;
}

bool route_delivery::write_with_tail(subscriber& route, const target& at, std::string_view queues,
                                     const run_message& next) {
  const protocol::route_message_op line = line_of(at, next, queues);
  const std::uint32_t sizes = next.tail + (next.reply_bytes > 0 ? next.reply_bytes + 1 : 0);
  const std::size_t size = protocol::size_of_front(line) + next.end() - sizes;
  if (size > arena::block_bytes_max) return write_one(route, at, queues, next);
  const mutable_bytes room = route.output().reserve(static_cast<std::uint32_t>(size));
  if (room.empty()) return false;
  char* const end = protocol::write_front(reinterpret_cast<char*>(room.data()), line);
  protocol::copy_short(end, message_.run.text() + sizes, next.end() - sizes);
  route.output().commit(static_cast<std::uint32_t>(size));
  return true;
}

bool route_delivery::write_one(subscriber& route, const target& at, std::string_view queues,
                               const run_message& next) {
  const bool strips = message_.run.has_headers() && !route.terms().headers;
  const protocol::route_message_op whole = line_of(at, next, queues);
  const protocol::route_message_op line = strips ? whole.without_headers() : whole;
  const std::size_t line_bytes = protocol::size_of(line);
  const std::uint32_t from = next.payload() + (strips ? next.header_size : 0);
  const std::uint32_t copied = shares_ ? 0 : next.end() - from;
  if (line_bytes + copied > arena::block_bytes_max) {
    if (shares_ || message_.run.size() > 1 || !message_.store(flow_)) return false;
    shares_ = true;
    return write_one(route, at, queues, message_.run[0]);
  }
  const auto size = static_cast<std::uint32_t>(line_bytes + copied);
  const mutable_bytes room = route.output().reserve(size);
  if (room.empty()) return false;
  char* const end = protocol::write(reinterpret_cast<char*>(room.data()), line);
  if (copied > 0) std::memcpy(end, message_.run.text() + from, copied);
  route.output().commit(size);
  if (shares_) message_.stored->refer_to(route.output(), from);
  return true;
}

}  // namespace wirebird::broker
