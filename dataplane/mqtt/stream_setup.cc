#include "dataplane/mqtt/stream_setup.hh"

#include "dataplane/mqtt/abandoned_sessions.hh"
#include "dataplane/mqtt/mqtt_store.hh"
#include "protocol/json_reader.hh"

namespace wirebird::mqtt {

namespace {

struct stream_layout {
  stream_names names;
  bool keeps_one_per_subject = false;  ///< otherwise it keeps what consumers have not acknowledged
  bool keeps_first = false;
};

constexpr std::array mqtt_streams{
    stream_layout{session_stream, true}, stream_layout{message_stream},
    stream_layout{unreleased_stream, true, true}, stream_layout{pubrel_stream},
    stream_layout{retained_stream, true}};

/// Old sessions are moved before this stream is created, which their servers did not have. So all
/// workers wait for the move, and an interrupted one goes on.
constexpr std::size_t stream_after_old_sessions = 2;
constexpr api_error no_suitable_peers{10005};

}  // namespace

void stream_setup::ensure(response_handler handler) {
  if (is_ready_) return handler({});
  waiting_.push_back(std::move(handler));
  if (waiting_.size() == 1) look_up(0);
}

void stream_setup::finish(const api_response& outcome) {
  is_ready_ = !outcome.failed();
  if (is_ready_ && !std::exchange(was_ready_, true)) {
    delete_abandoned_sessions(store_);
    watch_expired_consumers(store_);
  }
  for (const response_handler& each : std::exchange(waiting_, {})) each(outcome);
}

void stream_setup::look_up(std::size_t index) {
  store_.call("STREAM.INFO", mqtt_streams[index].names, {}, [this, index](const auto& response) {
    if (response.error != api_error::stream_not_found) return on_stream(index, response);
    if (index != stream_after_old_sessions) return create(index);
    old_sessions_.clear();
    list_old_sessions(0);
  });
}

void stream_setup::create(std::size_t index, std::size_t replicas_max) {
  const std::size_t replicas = std::min(store_.rules().stream_replicas, replicas_max);
  const stream_layout& layout = mqtt_streams[index];
  const bool has_domain = index == 0 && !store_.domain().empty();
  protocol::json_object_writer body;
  body.add("name", layout.names.name);
  body.add("subjects", std::array{layout.names.subject(has_domain ? store_.domain() + ".>" : ">")});
  body.add("storage", "file");
  body.add("num_replicas", replicas);
  body.add("retention", layout.keeps_one_per_subject ? "limits" : "interest");
  if (layout.keeps_one_per_subject) body.add("max_msgs_per_subject", 1);
  if (layout.keeps_first) {
    body.add("discard", "new");
    body.add("discard_new_per_subject", true);
  }
  store_.call("STREAM.CREATE", layout.names, std::move(body).finish(),
              [this, index, replicas](const auto& response) {
                if (response.error == no_suitable_peers && replicas > 2 &&
                    store_.rules().are_replicas_estimated)
                  return create(index, 2);
                on_stream(index, response);
              });
}

void stream_setup::on_stream(std::size_t index, const api_response& response) {
  if (response.failed()) return finish(response);
  const std::string configuration(split_object(response.json)["config"]);
  std::vector<std::string> subjects;
  std::int64_t per_subject = 0;
  std::uint64_t replicas = 1;
  const std::array wanted{protocol::json_member{"subjects", &subjects},
                          protocol::json_member{"num_replicas", &replicas},
                          protocol::json_member{"max_msgs_per_subject", &per_subject}};
  if (!protocol::read_json_object(configuration, wanted) || subjects.empty())
    return finish({api_error::other, "an MQTT stream has no subjects"});
  check_replicas(index, replicas);
  if (index == 0) {
    // The stream keeps the domain that it was created with.
    const std::string& own = subjects.front();
    if (!own.starts_with(session_stream.prefix) || !own.ends_with(".>") ||
        own.find_first_of(" \t\r\n") != std::string::npos)
      return finish({api_error::other, "the stream $MQTT_sess has unexpected subjects"});
    session_prefix_ = own.substr(0, own.size() - 1);
  }
  if (index + 1 < mqtt_streams.size()) return look_up(index + 1);
  store_.retained.note_stream_size(number_at(response.json, "state", "bytes"));
  if (per_subject == 1) return finish({});
  update_retained(configuration, false);
}

void stream_setup::check_replicas(std::size_t index, std::uint64_t replicas) {
  if (index < checked_streams_) return;
  checked_streams_ = index + 1;
  const mqtt_rules& rules = store_.rules();
  if (replicas >= rules.stream_replicas || store_.domain() != rules.own_domain) return;
  store_.worker.log("The stream " + std::string(mqtt_streams[index].names.name) + " of account " +
                    store_.worker.quote(store_.account.name()) + " has " +
                    std::to_string(replicas) + " of " + std::to_string(rules.stream_replicas) +
                    " replicas, so losing a server can stop MQTT: raise its num_replicas");
}

void stream_setup::lift_default_consumer_limit(const stream_names& in, const continuation& done) {
  constexpr std::uint64_t default_limit = 1000;
  store_.call("STREAM.INFO", in, {}, [=, this](const api_response& info) {
    raw_members members = split_object(split_object(info.json)["config"]);
    // In a cluster, the count lacks the consumers that are being created.
    if (number_in(members["max_consumers"]) > 0 ||
        number_at(info.json, "state", "consumer_count") < default_limit / 2)
      return done();
    members["max_consumers"] = "1000000000";
    store_.call("STREAM.UPDATE", in, join_object(members), [done](const auto&) { done(); });
  });
}

/// An account that may not list its streams can still use MQTT.
void stream_setup::list_old_sessions(std::size_t offset) {
  const auto on_page = [this, offset](const api_response& response) {
    std::vector<std::string> names;
    std::uint64_t total = 0;
    const std::array wanted{protocol::json_member{"streams", &names},
                            protocol::json_member{"total", &total}};
    if (response.failed() || !protocol::read_json_object(response.json, wanted))
      return move_next_session();
    for (const std::string& name : names)
      if (name.starts_with("$MQTT_sess_") && name.find_first_of(" \t\r\n") == std::string::npos)
        old_sessions_.push_back(name);
    if (names.empty() || offset + names.size() >= total) return move_next_session();
    list_old_sessions(offset + names.size());
  };
  store_.call("STREAM.NAMES", {}, object_of("offset", offset), on_page);
}

void stream_setup::move_next_session() {
  if (old_sessions_.empty()) return create(stream_after_old_sessions);
  const std::string name = std::move(old_sessions_.back());
  old_sessions_.pop_back();
  const auto delete_old = [this, name](const api_response& copied) {
    if (copied.failed() && copied.error != api_error::wrong_sequence) return finish(copied);
    store_.call("STREAM.DELETE", {name, {}}, {}, [this](const auto&) { move_next_session(); });
  };
  store_.load_last({name, {}}, name, [this, delete_old](const api_response& found) {
    if (found.is_outage()) return finish(found);
    const auto record = found.failed() ? std::nullopt : read_session(found.message.payload);
    if (!record || record->client_id.empty()) return move_next_session();
    store_.append_session(
        {session_prefix_ + store_.rules().short_hash(record->client_id), found.message.payload,
         header_writer().add(expected_sequence_header, "0").finish()},
        {}, delete_old);
  });
}

/// The limit comes last, because the old messages share one subject.
void stream_setup::update_retained(const std::string& configuration, bool is_converted) {
  raw_members members = split_object(configuration);
  members["subjects"] = R"(["$MQTT.rmsgs.>"])";
  if (is_converted) members["max_msgs_per_subject"] = "1";
  store_.call("STREAM.UPDATE", retained_stream, join_object(members),
              [=, this](const auto& response) {
                if (response.failed() || is_converted) return finish(response);
                convert_next(configuration);
              });
}

void stream_setup::convert_next(const std::string& configuration) {
  store_.load_next(retained_stream, "$MQTT.rmsgs", 1, [=, this](const api_response& found) {
    if (found.error == api_error::message_not_found) return update_retained(configuration, true);
    if (found.failed()) return finish(found);
    const auto delete_old = [=, this,
                             sequence = found.message.sequence](const api_response& copied) {
      if (copied.failed()) return finish(copied);
      store_.delete_message(retained_stream, sequence, [=, this](const api_response& deleted) {
        // Another worker may have been faster. The clients try again.
        if (deleted.failed()) return finish({api_error::unavailable, deleted.description});
        convert_next(configuration);
      });
    };
    const auto old = read_retained(found.message);
    if (!old) return delete_old({});
    store_.append(
        {retained_stream.subject(old->subject), old->payload, retained_headers(*old).finish()},
        delete_old);
  });
}

}  // namespace wirebird::mqtt
