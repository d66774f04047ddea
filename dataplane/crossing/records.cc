#include "dataplane/crossing/records.hh"

#include <cstring>

namespace wirebird::crossing {

namespace {

struct interest_head {
  record_kind kind;
  bool filtered;
  std::optional<std::uint16_t> route;
  std::uint32_t members;
  std::uint32_t subject_bytes;
  std::uint32_t queue_bytes;
  std::uint16_t denied_bytes;
  bool replaces_denied;
};

struct link_interest_head {
  record_kind kind;
  std::uint8_t of;
  bool is_import;
  std::uint16_t route;
  std::uint32_t rank;
  std::uint32_t members;
  std::uint32_t origin_bytes;
  std::uint32_t subject_bytes;
  std::uint32_t queue_bytes;
  std::uint64_t peer;
  std::uint64_t link;
  bool takes_text;
  bool is_shared;
  bool is_wirebird;
  bool knows_topology;
  std::uint32_t region;
};

struct mirrored_head {
  record_kind kind;
  bool is_wanted;
  std::uint32_t subject_bytes;
  std::uint64_t epoch;
  interest_holder holder;
};

struct leaf_joined_head {
  record_kind kind;
  std::uint32_t identity_bytes;
  std::uint64_t link;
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

}  // namespace

std::size_t size_of(const interest& what) noexcept {
  return sizeof(interest_head) + what.subject.size() + what.queue.size() + what.denied.size();
}

std::size_t size_of(const link_interest& what) noexcept {
  return sizeof(link_interest_head) + what.origin.size() + what.subject.size() + what.queue.size();
}

std::size_t size_of(const leaf_joined& what) noexcept {
  return sizeof(leaf_joined_head) + what.identity.size();
}

std::size_t size_of(const route_state&) noexcept {
  return sizeof(plain_record<route_state>);
}

std::size_t size_of(const route_signal&) noexcept {
  return sizeof(plain_record<route_signal>);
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

std::size_t size_of(const mirrored_interest& what) noexcept {
  return sizeof(mirrored_head) + what.subject.size();
}

std::size_t size_of(const fence&) noexcept {
  return sizeof(record_kind);
}

void write(mutable_bytes into, const interest& what) noexcept {
  appender out(into);
  out.head(interest_head{record_kind::interest, what.filtered, what.route, what.members,
                         bytes_of(what.subject), bytes_of(what.queue),
                         static_cast<std::uint16_t>(what.denied.size()), what.replaces_denied});
  out.text(what.subject);
  out.text(what.queue);
  if (!what.denied.empty()) out.text(what.denied);
}

void write(mutable_bytes into, const link_interest& what) noexcept {
  appender out(into);
  out.head(link_interest_head{
      record_kind::link_interest, what.of, what.is_import, what.route, what.rank, what.members,
      bytes_of(what.origin), bytes_of(what.subject), bytes_of(what.queue), what.peer, what.link,
      what.takes_text, what.is_shared, what.is_wirebird, what.knows_topology, what.region});
  out.text(what.origin);
  out.text(what.subject);
  out.text(what.queue);
}

void write(mutable_bytes into, const leaf_joined& what) noexcept {
  appender out(into);
  out.head(leaf_joined_head{record_kind::leaf_joined, bytes_of(what.identity), what.link});
  out.text(what.identity);
}

void write(mutable_bytes into, const route_state& what) noexcept {
  appender(into).head(plain_record<route_state>{record_kind::route_state, what});
}

void write(mutable_bytes into, const route_signal& what) noexcept {
  appender(into).head(plain_record<route_signal>{record_kind::route_signal, what});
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

void write(mutable_bytes into, const mirrored_interest& what) noexcept {
  appender out(into);
  out.head(mirrored_head{record_kind::mirrored, what.is_wanted, bytes_of(what.subject), what.epoch,
                         what.holder});
  out.text(what.subject);
}

void write(mutable_bytes into, const fence&) noexcept {
  appender(into).head(record_kind::fence);
}

mirrored_interest read_mirrored(byte_view record) noexcept {
  extractor in(record);
  const auto head = in.head<mirrored_head>();
  return {head.holder, head.epoch, head.is_wanted, in.text(head.subject_bytes)};
}

interest read_interest(byte_view record) noexcept {
  extractor in(record);
  const auto head = in.head<interest_head>();
  interest what;
  what.members = head.members;
  what.filtered = head.filtered;
  what.route = head.route;
  what.subject = in.text(head.subject_bytes);
  what.queue = in.text(head.queue_bytes);
  what.replaces_denied = head.replaces_denied;
  what.denied = in.text(head.denied_bytes);
  return what;
}

link_interest read_link_interest(byte_view record) noexcept {
  extractor in(record);
  const auto head = in.head<link_interest_head>();
  const std::string_view origin = in.text(head.origin_bytes);
  const std::string_view subject = in.text(head.subject_bytes);
  return {head.peer,
          head.link,
          head.of,
          head.is_import,
          head.rank,
          head.members,
          origin,
          subject,
          in.text(head.queue_bytes),
          head.route,
          head.takes_text,
          head.is_shared,
          head.is_wirebird,
          head.knows_topology,
          head.region};
}

leaf_joined read_leaf_joined(byte_view record) noexcept {
  extractor in(record);
  const auto head = in.head<leaf_joined_head>();
  return {head.link, in.text(head.identity_bytes)};
}

route_state read_route_state(byte_view record) noexcept {
  return extractor(record).head<plain_record<route_state>>().what;
}

route_signal read_route_signal(byte_view record) noexcept {
  return extractor(record).head<plain_record<route_signal>>().what;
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
