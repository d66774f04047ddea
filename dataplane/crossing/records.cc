#include "dataplane/crossing/records.hh"

#include <cstring>

namespace wirebird::crossing {

namespace {

struct interest_head {
  record_kind kind;
  bool filtered;
  bool is_of_cluster;
  std::uint32_t members;
  std::uint32_t subject_bytes;
  std::uint32_t queue_bytes;
};

struct link_interest_head {
  record_kind kind;
  std::uint8_t of;
  bool is_import;
  std::uint32_t rank;
  std::uint32_t members;
  std::uint32_t origin_bytes;
  std::uint32_t subject_bytes;
  std::uint32_t queue_bytes;
  std::uint64_t peer;
  std::uint64_t link;
};

struct leaf_joined_head {
  record_kind kind;
  std::uint32_t identity_bytes;
  std::uint64_t link;
};

/// What every message needs; half a line of cache, because each of them moves between two cores.
struct message_head {
  record_kind kind;
  bool has_rest;
  bool is_watched;
  bool does_not_wait;
  std::uint8_t origin_worker;
  bool to_plain : 1;
  bool to_cluster : 1;
  bool is_imported : 1;
  std::uint16_t layout_bytes;
  std::uint32_t text_bytes;
  std::uint32_t account;
  std::uint64_t origin;
  instant received;
};
static_assert(sizeof(message_head) == 32);

/// What few need, right behind the head.
struct message_rest {
  std::uint32_t groups_bytes;
  std::uint32_t cluster_groups_bytes;
  std::uint32_t piece_count;
  std::uint32_t source_bytes;
  const slice* pieces;
  std::uint64_t tried;
  std::uint64_t question;
  void* trace;
};

struct no_responders_head {
  record_kind kind;
  std::uint32_t reply_bytes;
  std::uint32_t subject_bytes;
  std::uint64_t origin;
  std::uint64_t question;
};

/// A record without texts.
template <typename What>
struct plain_record {
  record_kind kind;
  What what;
};

/// Writes one thing behind the other.
class appender {
 public:
  explicit appender(mutable_bytes into) noexcept : at_(into.data()) {}
  template <typename Head>
  void head(const Head& value) noexcept {
    std::memcpy(at_, &value, sizeof value);
    at_ += sizeof value;
  }
  void text(std::string_view value) noexcept {
    if (!value.empty()) std::memcpy(at_, value.data(), value.size());
    at_ += value.size();
  }

 private:
  std::uint8_t* at_;
};

/// Reads one thing behind the other.
class extractor {
 public:
  explicit extractor(byte_view record) noexcept : at_(record.data()) {}
  template <typename Head>
  [[nodiscard]] Head head() noexcept {
    Head value;
    std::memcpy(&value, at_, sizeof value);
    at_ += sizeof value;
    return value;
  }
  [[nodiscard]] std::string_view text(std::uint32_t size) noexcept {
    const std::string_view value(reinterpret_cast<const char*>(at_), size);
    at_ += size;
    return value;
  }

 private:
  const std::uint8_t* at_;
};

std::uint32_t bytes_of(std::string_view text) noexcept {
  return static_cast<std::uint32_t>(text.size());
}

bool needs_rest(const message& what) noexcept {
  return what.tried != 0 || what.question != 0 || !what.groups.empty() || !what.pieces.empty() ||
         !what.cluster_groups.empty() || what.trace != nullptr || !what.source.empty();
}

}  // namespace

void append_name(std::string& names, std::string_view name) {
  const std::uint32_t size = bytes_of(name);
  names.append(reinterpret_cast<const char*>(&size), sizeof size);
  names.append(name);
}

std::string_view take_name(std::string_view& names) noexcept {
  std::uint32_t size = 0;
  std::memcpy(&size, names.data(), sizeof size);
  const std::string_view name = names.substr(sizeof size, size);
  names.remove_prefix(sizeof size + size);
  return name;
}

std::size_t size_of(const interest& what) noexcept {
  return sizeof(interest_head) + what.subject.size() + what.queue.size();
}

std::size_t size_of(const link_interest& what) noexcept {
  return sizeof(link_interest_head) + what.origin.size() + what.subject.size() + what.queue.size();
}

std::size_t size_of(const leaf_joined& what) noexcept {
  return sizeof(leaf_joined_head) + what.identity.size();
}

std::size_t size_of(const message& what) noexcept {
  const std::size_t usual = sizeof(message_head) + what.layout.size() + what.text.size();
  if (!needs_rest(what)) return usual;
  return usual + sizeof(message_rest) + what.groups.size() + what.cluster_groups.size() +
         what.source.size();
}

std::size_t size_of(const no_responders& what) noexcept {
  return sizeof(no_responders_head) + what.reply.size() + what.subject.size();
}

std::size_t size_of(const backpressure&) noexcept {
  return sizeof(plain_record<backpressure>);
}

std::size_t size_of(const resume&) noexcept {
  return sizeof(plain_record<resume>);
}

std::size_t size_of(const pace&) noexcept {
  return sizeof(plain_record<pace>);
}

std::size_t size_of(const detached&) noexcept {
  return sizeof(plain_record<detached>);
}

void write(mutable_bytes into, const interest& what) noexcept {
  appender out(into);
  out.head(interest_head{record_kind::interest, what.filtered, what.is_of_cluster, what.members,
                         bytes_of(what.subject), bytes_of(what.queue)});
  out.text(what.subject);
  out.text(what.queue);
}

void write(mutable_bytes into, const link_interest& what) noexcept {
  appender out(into);
  out.head(link_interest_head{record_kind::link_interest, what.of, what.is_import, what.rank,
                              what.members, bytes_of(what.origin), bytes_of(what.subject),
                              bytes_of(what.queue), what.peer, what.link});
  out.text(what.origin);
  out.text(what.subject);
  out.text(what.queue);
}

void write(mutable_bytes into, const leaf_joined& what) noexcept {
  appender out(into);
  out.head(leaf_joined_head{record_kind::leaf_joined, bytes_of(what.identity), what.link});
  out.text(what.identity);
}

void write(mutable_bytes into, const message& what) noexcept {
  appender out(into);
  const bool has_rest = needs_rest(what);
  out.head(message_head{record_kind::message, has_rest, what.is_watched, what.does_not_wait,
                        what.origin_worker, what.to_plain, what.to_cluster, what.is_imported,
                        static_cast<std::uint16_t>(what.layout.size()), bytes_of(what.text),
                        what.account, what.origin, what.received});
  if (has_rest)
    out.head(message_rest{bytes_of(what.groups), bytes_of(what.cluster_groups),
                          static_cast<std::uint32_t>(what.pieces.size()), bytes_of(what.source),
                          what.pieces.data(), what.tried, what.question, what.trace});
  out.text(as_text(what.layout));
  if (has_rest) {
    out.text(what.groups);
    out.text(what.cluster_groups);
    out.text(what.source);
  }
  out.text(what.text);
}

void write(mutable_bytes into, const no_responders& what) noexcept {
  appender out(into);
  out.head(no_responders_head{record_kind::no_responders, bytes_of(what.reply),
                              bytes_of(what.subject), what.origin, what.question});
  out.text(what.reply);
  out.text(what.subject);
}

void write(mutable_bytes into, const backpressure& what) noexcept {
  appender(into).head(plain_record<backpressure>{record_kind::backpressure, what});
}

void write(mutable_bytes into, const resume& what) noexcept {
  appender(into).head(plain_record<resume>{record_kind::resume, what});
}

void write(mutable_bytes into, const pace& what) noexcept {
  appender(into).head(plain_record<pace>{record_kind::pace, what});
}

void write(mutable_bytes into, const detached& what) noexcept {
  appender(into).head(plain_record<detached>{record_kind::detached, what});
}

record_kind kind_of(byte_view record) noexcept {
  record_kind kind{};
  std::memcpy(&kind, record.data(), sizeof kind);
  return kind;
}

interest read_interest(byte_view record) noexcept {
  extractor in(record);
  const auto head = in.head<interest_head>();
  interest what;
  what.members = head.members;
  what.filtered = head.filtered;
  what.is_of_cluster = head.is_of_cluster;
  what.subject = in.text(head.subject_bytes);
  what.queue = in.text(head.queue_bytes);
  return what;
}

link_interest read_link_interest(byte_view record) noexcept {
  extractor in(record);
  const auto head = in.head<link_interest_head>();
  const std::string_view origin = in.text(head.origin_bytes);
  const std::string_view subject = in.text(head.subject_bytes);
  return {head.peer,    head.link, head.of, head.is_import,           head.rank,
          head.members, origin,    subject, in.text(head.queue_bytes)};
}

leaf_joined read_leaf_joined(byte_view record) noexcept {
  extractor in(record);
  const auto head = in.head<leaf_joined_head>();
  return {head.link, in.text(head.identity_bytes)};
}

message read_message(byte_view record) noexcept {
  extractor in(record);
  const auto head = in.head<message_head>();
  const auto rest = head.has_rest ? in.head<message_rest>() : message_rest{};
  message what;
  what.to_plain = head.to_plain;
  what.is_watched = head.is_watched;
  what.does_not_wait = head.does_not_wait;
  what.is_imported = head.is_imported;
  what.account = head.account;
  what.tried = rest.tried;
  what.origin_worker = head.origin_worker;
  what.origin = head.origin;
  what.question = rest.question;
  what.trace = rest.trace;
  what.received = head.received;
  what.pieces = {rest.pieces, rest.piece_count};
  what.layout = as_bytes(in.text(head.layout_bytes));
  what.groups = in.text(rest.groups_bytes);
  what.to_cluster = head.to_cluster;
  what.cluster_groups = in.text(rest.cluster_groups_bytes);
  what.source = in.text(rest.source_bytes);
  what.text = in.text(head.text_bytes);
  return what;
}

no_responders read_no_responders(byte_view record) noexcept {
  extractor in(record);
  const auto head = in.head<no_responders_head>();
  no_responders what;
  what.origin = head.origin;
  what.question = head.question;
  what.reply = in.text(head.reply_bytes);
  what.subject = in.text(head.subject_bytes);
  return what;
}

backpressure read_backpressure(byte_view record) noexcept {
  return extractor(record).head<plain_record<backpressure>>().what;
}

resume read_resume(byte_view record) noexcept {
  return extractor(record).head<plain_record<resume>>().what;
}

pace read_pace(byte_view record) noexcept {
  return extractor(record).head<plain_record<pace>>().what;
}

detached read_detached(byte_view record) noexcept {
  return extractor(record).head<plain_record<detached>>().what;
}

}  // namespace wirebird::crossing
