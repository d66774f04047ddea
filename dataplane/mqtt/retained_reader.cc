#include "dataplane/mqtt/retained_reader.hh"

#include "dataplane/mqtt/mqtt_store.hh"
#include "protocol/subject.hh"

namespace wirebird::mqtt {

namespace {

constexpr std::size_t retained_cache_bytes_max = 16 * 1024 * 1024;
constexpr duration retained_cache_time = 30s;
/// What a cached message or pattern needs beside its texts.
constexpr std::size_t retained_entry_bytes = 256;
/// The responses to all requests for so small a stream fit into the buffers of any link.
constexpr std::uint64_t small_retained_stream_bytes = 4 * 1024 * 1024;
constexpr std::size_t small_stream_window = 256;
constexpr std::size_t large_stream_window = 16;
/// The workers share this for a remote JetStream, whose API queues 10,000 requests.
constexpr std::size_t remote_listed_window = 8192;
/// A few messages are read in the order of the stream.
constexpr std::uint64_t first_split_length_min = 64;
constexpr std::uint64_t retained_split_length_min = 12;
constexpr std::size_t replayed_per_turn = 256;
constexpr std::size_t replayed_bytes_per_turn = 256 * 1024;
/// Live messages may keep a subscriber congested, and must not hold up its SUBSCRIBE for ever.
constexpr duration replay_pause_max = 1s;

}  // namespace

/// One call of visit(). Its open requests keep it alive.
class retained_reader::job : public std::enable_shared_from_this<job> {
 public:
  job(retained_reader& reader, retained_query query) : reader_(reader), query_(std::move(query)) {}

  void start() {
    store_.retained_subjects.ask(query_.patterns, [self = shared_from_this()](bool may_match) {
      may_match ? self->begin() : self->finish_without_match();
    });
  }

 private:
  void finish_without_match() {
    is_empty_ = true;
    advance();
  }
  void begin() {
    store_.await_writes(retained_stream, counted([this](const api_response& response) {
                          written_ = last_sequence_in(response);
                        }));
    load_state();
  }

  struct search {
    std::size_t pattern;
    std::string subject;
    std::shared_ptr<matches> shared{};                  ///< null: the result is not cached
    std::map<std::uint64_t, stream_message> ordered{};  ///< are visited at the end
    bool keeps_order = false;
    std::size_t requests = 1;
    std::vector<std::string> listed{};  ///< subjects that have not been requested yet
  };

  /// Counts an operation against the window until its handler has run.
  response_handler counted(response_handler next) {
    ++active_;
    return [self = shared_from_this(), call = std::move(next)](const api_response& response) {
      call(response);
      --self->active_;
      self->advance();
    };
  }
  continuation counted_step(continuation next) {
    return
        [call = counted([step = std::move(next)](const api_response&) { step(); })] { call({}); };
  }
  [[nodiscard]] bool has_room() const noexcept { return active_ < window_ && !store_.is_busy(); }

  void advance() {
    if (next_ == 0 && active_ > 0) return;
    // A replicated stream numbers a message before it is committed, and a new leader may drop it.
    if (!is_stopped_ && committed_ < written_ && commit_delay_ < 1s)
      return store_.worker.after(commit_delay_ *= 2, counted_step([this] { load_state(); }));
    while (!is_stopped_ && !is_empty_ && next_ < query_.patterns.size() &&
           (active_ == 0 || has_room()))
      look_up(next_++);
    if (query_.on_started) std::exchange(query_.on_started, {})(committed_);
    if (!outcome_.failed()) outcome_.sequence = committed_;
    if (active_ == 0) query_.done(outcome_);
  }

  /// With a list of the matching subjects, all messages can be requested in one round trip.
  [[nodiscard]] bool may_list(const std::string& pattern) const {
    return reader_.is_small_ && query_.after == 0 && protocol::has_wildcard(pattern);
  }
  [[nodiscard]] std::string list_request(std::size_t pattern) const {
    return object_of("subjects_filter", retained_stream.subject(query_.patterns[pattern]));
  }
  [[nodiscard]] static std::vector<std::string> subjects_in(raw_members state) {
    const raw_members counts = split_object(state["subjects"]);
    std::vector<std::string> subjects;
    subjects.reserve(counts.size());
    for (const auto& [subject, count] : counts) subjects.push_back(subject);
    std::ranges::reverse(subjects);
    return subjects;
  }

  void load_state() {
    const auto first = std::ranges::find_if(query_.patterns, [this](const std::string& each) {
      return may_list(each) && !reader_.cache_.contains(each);
    });
    const bool lists = first != query_.patterns.end() && !std::exchange(reader_.is_listing_, true);
    listed_pattern_ = lists ? static_cast<std::size_t>(first - query_.patterns.begin()) : SIZE_MAX;
    store_.call("STREAM.INFO", retained_stream, lists ? list_request(listed_pattern_) : "",
                counted([this, lists](const api_response& info) {
                  if (lists) reader_.is_listing_ = reader_.is_small_ = false;
                  if (info.failed()) return fail(info);
                  raw_members members = split_object(info.json);
                  raw_members state = split_object(members["state"]);
                  committed_ = number_in(state["last_seq"]);
                  is_empty_ = state["messages"] == "0";
                  listed_ = subjects_in(state);
                  reader_.note_stream_size(number_in(state["bytes"]));
                  store_.retained_subjects.note_lookup(number_in(state["bytes"]));
                  window_ = reader_.is_small_ ? small_stream_window : large_stream_window;
                  version_.assign(state["last_seq"])
                      .append(members["created"])
                      .append(state["messages"])
                      .append(state["last_ts"]);
                  if (std::exchange(reader_.version_, version_) != version_) reader_.clear_cache();
                }));
  }

  void fail(const api_response& response) {
    outcome_ = {response.error, response.description};
    is_stopped_ = is_stopped_ || next_ == 0 || response.is_outage();
  }

  void look_up(std::size_t pattern) {
    const std::string& text = query_.patterns[pattern];
    if (!protocol::has_wildcard(text) || version_ != reader_.version_ || query_.after > 0)
      return load(pattern, nullptr);
    const auto found = reader_.cache_.find(text);
    if (found == reader_.cache_.end()) {
      const auto added = std::make_shared<matches>();
      if (!reader_.reserve(*added, text.size())) return load(pattern, nullptr);
      reader_.cache_[text] = added;
      return load(pattern, added);
    }
    const std::shared_ptr<matches> shared = found->second;
    if (shared->is_finished || !shared->is_usable) return replay(pattern, shared, 0);
    // The search keeps its result until it has called this.
    shared->waiting.push_back(counted_step(
        [this, pattern, weak = std::weak_ptr(shared)] { replay(pattern, weak.lock(), 0); }));
  }

  void replay(std::size_t pattern, const std::shared_ptr<matches>& shared, std::size_t from) {
    if (!shared->is_usable) return load(pattern, nullptr);
    if (is_stopped_ || from == shared->messages.size()) return;
    const continuation turn =
        counted_step([=, this] { replay(pattern, shared, replay_turn(pattern, *shared, from)); });
    if (is_congested()) return store_.worker.after(2ms, turn);
    store_.worker.soon(turn);
  }

  /// returns: the index of the first message that is left for a later turn.
  std::size_t replay_turn(std::size_t pattern, const matches& cached, std::size_t next) {
    const instant now = store_.worker.now;
    const bool is_overdue = now - replayed_at_ >= replay_pause_max;
    const std::size_t end = std::min(next + replayed_per_turn, cached.messages.size());
    for (std::size_t bytes = 0; next < end && bytes < replayed_bytes_per_turn; ++next) {
      if (is_stopped_ || (!is_overdue && is_congested())) break;
      const auto& [message, sequence] = cached.messages[next];
      bytes += message.subject.size() + message.payload.size();
      replayed_at_ = now;
      is_stopped_ = !query_.visit(pattern, message, sequence);
    }
    return next;
  }
  [[nodiscard]] bool is_congested() const { return query_.is_congested && query_.is_congested(); }

  void load(std::size_t pattern, std::shared_ptr<matches> shared) {
    const auto own = std::make_shared<search>(
        search{pattern, retained_stream.subject(query_.patterns[pattern]), std::move(shared)});
    if (!may_list(query_.patterns[pattern])) return scan(own);
    if (pattern == listed_pattern_) return on_listed(own, std::exchange(listed_, {}));
    store_.call("STREAM.INFO", retained_stream, list_request(pattern),
                counted([this, own](const api_response& info) {
                  if (info.failed()) return end_request(*own, info);
                  on_listed(own, subjects_in(split_object(split_object(info.json)["state"])));
                }));
  }

  void on_listed(const std::shared_ptr<search>& own, std::vector<std::string> subjects) {
    // A subject with a literal `*` or `>` cannot be requested by its name.
    if (std::ranges::any_of(subjects,
                            [](const auto& each) { return protocol::has_wildcard(each); }))
      return scan(own);
    own->keeps_order = subjects.size() < first_split_length_min;
    own->listed = std::move(subjects);
    load_listed(own);
    end_request(*own, {});
  }

  void load_listed(const std::shared_ptr<search>& own) {
    const auto has_remote_room = [this] {
      const auto shares = std::max<std::size_t>(store_.worker.server().workers, 2);
      return !store_.is_local() && store_.open_requests() < remote_listed_window / shares;
    };
    for (; !is_stopped_ && !own->listed.empty() &&
           (own->requests == 1 || has_room() || has_remote_room());
         own->listed.pop_back()) {
      ++own->requests;
      store_.load_last(retained_stream, own->listed.back(),
                       counted([this, own](const api_response& found) {
                         if (own->keeps_order)
                           own->ordered[found.message.sequence] = found.message;
                         else
                           take(*own, found.message);
                         load_listed(own);
                         end_request(*own, found);
                       }));
    }
  }

  /// Messages behind the present last one reach a subscriber anyway.
  void scan(const std::shared_ptr<search>& own) {
    store_.load_last(retained_stream, own->subject, counted([this, own](const api_response& found) {
                       own->ordered[found.message.sequence] = found.message;
                       if (protocol::has_wildcard(own->subject))
                         load_range(own, query_.after + 1, found.message.sequence);
                       end_request(*own, found);
                     }));
  }

  /// Splits long ranges, so that requests overlap.
  void load_range(const std::shared_ptr<search>& own, std::uint64_t from, std::uint64_t end) {
    if (from >= end || is_stopped_) return;
    ++own->requests;
    if (store_.worker.now - replayed_at_ < replay_pause_max && is_congested()) {
      // Other subscribers must not wait for this one.
      if (own->shared != nullptr) own->shared->is_usable = false;
      return store_.worker.after(2ms, counted_step([=, this] {
                                   load_range(own, from, end);
                                   end_request(*own, {});
                                 }));
    }
    replayed_at_ = store_.worker.now;
    store_.load_next(
        retained_stream, own->subject, from, counted([=, this](const api_response& found) {
          if (const std::uint64_t at = found.message.sequence; at >= from && at < end) {
            take(*own, found.message);
            const bool splits =
                has_room() && end - at >= (own->requests > 1 ? retained_split_length_min
                                                             : first_split_length_min);
            const std::uint64_t middle = splits ? at + (end - at) / 2 : end;
            load_range(own, at + 1, middle);
            load_range(own, middle, end);
          }
          end_request(*own, found);
        }));
  }

  void take(const search& own, const stream_message& stored) {
    if (is_stopped_ || stored.sequence <= query_.after ||
        !protocol::matches(own.subject, stored.subject))
      return;
    auto message = read_retained(stored);
    if (!message) return;
    if (has_expired(expiry_in(stored.headers), store_.worker.unix_ms()))
      return store_.delete_message(retained_stream, stored.sequence, ignore_response);
    is_stopped_ = !query_.visit(own.pattern, *message, stored.sequence);
    if (own.shared == nullptr || !own.shared->is_usable) return;
    if (reader_.reserve(*own.shared,
                        stored.subject.size() + stored.headers.size() + stored.payload.size()))
      own.shared->messages.emplace_back(std::move(*message), stored.sequence);
    else
      own.shared->is_usable = false;
  }

  void end_request(search& own, const api_response& response) {
    if (response.failed() && response.error != api_error::message_not_found) fail(response);
    if (--own.requests == 0)
      for (const auto& [sequence, each] : own.ordered) take(own, each);
    if (own.shared == nullptr) return;
    own.shared->is_finished = own.requests == 0;
    if (is_stopped_ || outcome_.failed()) own.shared->is_usable = false;
    if (own.shared->is_finished || !own.shared->is_usable)
      for (const continuation& each : std::exchange(own.shared->waiting, {})) each();
  }

  retained_reader& reader_;
  mqtt_store& store_ = reader_.store_;
  retained_query query_;
  instant replayed_at_ = store_.worker.now;
  std::size_t listed_pattern_ = SIZE_MAX;
  std::vector<std::string> listed_;  ///< the subjects that match that pattern
  api_response outcome_;
  std::string version_;
  std::uint64_t written_ = 0;
  std::uint64_t committed_ = 0;
  duration commit_delay_ = 1ms;
  std::size_t next_ = 0;  ///< of the patterns; 0 while the state of the stream is loaded
  std::size_t active_ = 0;
  std::size_t window_ = 0;
  bool is_empty_ = false;
  bool is_stopped_ = false;
};

void retained_reader::visit(retained_query query) {
  store_.when_free([added = std::make_shared<job>(*this, std::move(query))] { added->start(); });
}

void retained_reader::note_stream_size(std::uint64_t bytes) noexcept {
  is_small_ = bytes <= small_retained_stream_bytes;
}

void retained_reader::clear_cache() {
  cache_.clear();
  cached_bytes_ = 0;
}

bool retained_reader::reserve(matches& entry, std::size_t bytes) {
  bytes += retained_entry_bytes;
  if (std::max(cached_bytes_, entry.charge.bytes()) + bytes > retained_cache_bytes_max ||
      !store_.worker.has_spare_heap(bytes))
    return false;
  cached_bytes_ += bytes;
  store_.account.charge(entry.charge, entry.charge.bytes() + bytes);
  if (!std::exchange(will_clear_, true))
    store_.worker.after(retained_cache_time, [this] {
      will_clear_ = false;
      clear_cache();
    });
  return true;
}

}  // namespace wirebird::mqtt
