#include "dataplane/mqtt/retained_index.hh"

#include "dataplane/base/check.hh"
#include "dataplane/mqtt/mqtt_store.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <utility>

namespace wirebird::mqtt {

namespace {

constexpr duration retained_index_time = 30s;
/// The index is built when the lookups have cost about as much as a list of the stream.
constexpr std::size_t lookups_before_index = 16;
constexpr std::uint64_t listed_bytes_per_lookup = std::uint64_t{16} * 1024;
/// One response lists all subjects of such a stream.
constexpr std::uint64_t indexed_stream_bytes_max = std::uint64_t{4} * 1024 * 1024;
constexpr std::size_t retained_index_bytes_max = std::size_t{16} * 1024 * 1024;
constexpr std::size_t indexed_subject_bytes = 80;
constexpr std::size_t unasked_writes_max = 4096;
constexpr std::size_t compared_subjects_max = 256;

}  // namespace

void retained_index::ask(const std::vector<std::string>& patterns,
                         const std::function<void(bool)>& next) {
  writes_ = 0;
  if (may_match(patterns)) return next(true);
  if (store_.worker.server().workers <= 1) return next(false);
  // The write of a message that the new subscription has missed may still be on its way from
  // another worker. The posted message arrives behind it.
  store_.after_other_workers([=, this, listener = write_listener_] {
    if (listener != write_listener_) return next(true);
    asking_.emplace_back([=, this] { next(may_match(patterns)); });
    store_.post({store_.id(), live_envelope, std::to_string(listener)}, {"question"});
  });
}

bool retained_index::may_match(const std::vector<std::string>& patterns) const {
  return !is_complete_ || std::ranges::any_of(patterns, [this](std::string_view pattern) {
    if (!protocol::has_wildcard(pattern)) return subjects_.contains(pattern);
    const std::string_view prefix = pattern.substr(0, pattern.find_first_of("*>"));
    std::size_t compared = 0;
    for (auto each = subjects_.lower_bound(prefix);
         each != subjects_.end() && each->starts_with(prefix); ++each)
      if (++compared > compared_subjects_max || protocol::matches(pattern, *each)) return true;
    return false;
  });
}

void retained_index::note_lookup(std::uint64_t stream_bytes) {
  if (write_listener_ == 0 && stream_bytes <= indexed_stream_bytes_max &&
      ++lookups_ >= lookups_before_index + stream_bytes / listed_bytes_per_lookup &&
      !store_.worker.has_links() && store_.is_local())
    build();
}

void retained_index::build() {
  WIREBIRD_ASSERT(subjects_.empty() && asking_.empty() && !is_complete_);
  charge_.emplace();
  writes_ = 0;
  write_listener_ = store_.listen(
      retained_stream.subject(">"), [this](const internal_message& write, std::string_view tag) {
        if (tag.empty()) return note_write(write.subject.substr(retained_stream.prefix.size()));
        if (asking_.empty()) return;
        const continuation next = std::move(asking_.front());
        asking_.pop_front();
        next();
      });
  // A restore fills the stream without writes.
  change_listener_ =
      store_.listen(std::string("$JS.EVENT.ADVISORY.STREAM.*.").append(retained_stream.name),
                    [this](const internal_message&, std::string_view) { drop(); });
  const auto is_current = [this, listener = write_listener_] {
    return listener == write_listener_;
  };
  store_.worker.after(retained_index_time, [this, is_current] {
    if (is_current()) drop();
  });
  const auto on_barrier = [this, is_current](const api_response& barrier) {
    if (!is_current()) return;
    if (barrier.is_outage()) return drop();
    store_.call("STREAM.INFO", retained_stream, object_of("subjects_filter", ">"),
                [this, is_current](const api_response& info) {
                  if (is_current()) on_listed(info);
                });
  };
  store_.after_other_workers(
      [this, on_barrier] { store_.await_writes(retained_stream, on_barrier); });
}

void retained_index::on_listed(const api_response& info) {
  raw_members members = split_object(info.json);
  raw_members state = split_object(members["state"]);
  const raw_members configuration = split_object(members["config"]);
  const raw_members listed = split_object(state["subjects"]);
  if (info.failed() || listed.size() != number_in(state["num_subjects"]) ||
      configuration.contains("sources") || configuration.contains("subject_transform"))
    return drop();
  for (const auto& [subject, count] : listed)
    if (subject.starts_with(retained_stream.prefix))
      add(std::string_view(subject).substr(retained_stream.prefix.size()));
  is_complete_ = write_listener_ != 0;
}

void retained_index::note_write(std::string_view subject) {
  if (write_listener_ == 0 || subject == barrier_subject) return;
  ++writes_ > unasked_writes_max ? drop() : add(subject);
}

void retained_index::add(std::string_view subject) {
  if (!charge_ || subjects_.contains(subject)) return;
  const std::size_t added = indexed_subject_bytes + subject.size();
  const std::size_t bytes = charge_->bytes() + added;
  if (bytes > retained_index_bytes_max || !store_.worker.has_spare_heap(added)) return drop();
  store_.account.charge(*charge_, bytes);
  subjects_.emplace(subject);
}

void retained_index::drop() {
  if (write_listener_ == 0) return;
  store_.stop_listening(std::exchange(write_listener_, 0));
  store_.stop_listening(std::exchange(change_listener_, 0));
  subjects_.clear();
  charge_.reset();
  lookups_ = 0;
  is_complete_ = false;
  for (continuation& each : std::exchange(asking_, {})) store_.worker.soon(std::move(each));
}

}  // namespace wirebird::mqtt
