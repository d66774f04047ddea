#include "dataplane/mqtt/abandoned_sessions.hh"

#include "dataplane/mqtt/last_will.hh"
#include "dataplane/mqtt/mqtt_session.hh"

namespace wirebird::mqtt {

namespace {

/// Many leaf nodes may share one JetStream, and their lines may be slow.
constexpr std::size_t remote_scan_records_max = 5000;

void delete_session(mqtt_store& store, const session_record& record, std::uint64_t sequence) {
  if (std::ranges::any_of(record.filters, [](const auto& each) { return is_shared(each.first); }))
    return mqtt_session::finish_absent(store, record, sequence, nullptr, true);
  store.delete_consumers(record);
  // The client may be back, and its QoS 2 state has the same names. If such state exists, the
  // record stays, so that the next login discards both.
  if (record.consumers.contains(pubrel_sid)) return;
  store.load_last(unreleased_stream,
                  unreleased_stream.subject(subject_of_client_id(record.client_id)).append(".*"),
                  [&store, sequence](const api_response& found) {
                    if (found.error == api_error::message_not_found)
                      store.delete_message(session_stream, sequence, ignore_response);
                  });
}

void watch_expiry(mqtt_store& store, session_record record, std::uint64_t sequence) {
  if (record.ended_at == 0) record.ended_at = store.worker.unix_ms();
  // The server that has the will goes first, because this one may lack its key.
  constexpr std::uint64_t will_lead_ms = 30'000;
  store.absent.watch(store.rules().short_hash(record.client_id), sequence,
                     record.expiry() + (record.will.empty() ? 0 : will_lead_ms));
}

/// A running server may have the same name or key. This request matches none of its sessions.
void when_owner_is_gone(mqtt_store& store, const session_record& of, const continuation& next) {
  if (of.owner.empty()) return;
  store.handover.ask(of.owner, "none", {}, store.rules().api_timeout,
                     [next](handover_answer answer) {
                       if (answer == handover_answer::unreachable) next();
                     });
}

/// After a crash, the end of the connection has no time, so the delay begins now.
void watch_will(mqtt_store& store, session_record record, std::uint64_t sequence,
                const last_will& will) {
  const std::uint64_t now_ms = store.worker.unix_ms();
  if (record.ended_at == 0 || record.ended_at > now_ms) record.ended_at = now_ms;
  const duration left =
      will.delay_in(record) -
      std::chrono::milliseconds(std::min<std::uint64_t>(
          now_ms - record.ended_at, static_cast<std::uint64_t>(will.delay_in(record) / 1ms)));
  when_owner_is_gone(store, record,
                     [&store, sequence, hash = store.rules().short_hash(record.client_id),
                      expiry = record.expiry(), due = store.worker.now + left] {
                       store.absent.watch(hash, sequence, expiry, {.due = due});
                     });
}

void scan_wills(mqtt_store& store, std::uint64_t from, std::uint64_t last,
                const std::function<bool(std::string_view)>& may_run) {
  store.scan_sessions("*", from, [=, &store](const api_response& found) {
    if (found.is_outage() && store.client().connect())
      return store.worker.after(2s, [=, &store] { scan_wills(store, from, last, may_run); });
    const std::uint64_t sequence = found.message.sequence;
    if (found.failed() || sequence < from || sequence > last) return;
    scan_wills(store, sequence + 1, last, may_run);
    const auto record = read_session(found.message.payload);
    if (!record || record->will.empty() || may_run(record->owner)) return;
    if (const auto will = last_will::restore(store, *record))
      watch_will(store, *record, sequence, *will);
  });
}

void scan_sessions(mqtt_store& store, std::uint64_t from, std::size_t left) {
  if (left == 0) return;
  store.scan_sessions("*", from, [&store, from, left](const api_response& found) {
    if (found.is_outage() && store.client().connect())
      return store.worker.after(2s, [&store, from, left] { scan_sessions(store, from, left); });
    const std::uint64_t sequence = found.message.sequence;
    if (found.failed() || sequence < from) return;
    const auto record = read_session(found.message.payload);
    // The records of earlier processes precede those of this one.
    if (record && store.is_from_this_process(*record)) return;
    scan_sessions(store, sequence + 1, left - 1);
    const auto keeps_retain = [](const auto& filter) { return filter.second.keeps_retain; };
    if (record && std::ranges::any_of(record->options, keeps_retain)) store.request_retain_flags();
    if (!record) return;
    if (record->expiry() != 0) watch_expiry(store, *record, sequence);
    if (const auto will = last_will::restore(store, *record);
        will != nullptr && (!will->is_foreign() || store.is_from_this_server(*record)))
      return watch_will(store, *record, sequence, *will);
    if (will_secret& own = *store.rules().wills;
        !record->will.empty() && store.is_from_this_server(*record) && store.is_local() &&
        !own.has_missed_key.exchange(true))
      store.worker.log(
          "Cannot open the stored will of an MQTT session of this server. Keep the "
          "file mqtt-wills.key together with the store");
    if (record->expiry() != 0 || (!record->is_clean && !record->may_expire()) ||
        !store.is_from_this_server(*record))
      return;
    when_owner_is_gone(store, *record, [&store, old = *record, sequence] {
      old.is_clean ? delete_session(store, old, sequence) : watch_expiry(store, old, sequence);
    });
  });
}

/// Finds the expired sessions of servers that have not returned.
void expire_sessions(mqtt_store& store, std::uint64_t from, std::uint64_t last) {
  store.scan_sessions("*", from, [&store, from, last](const api_response& found) {
    const std::uint64_t sequence = found.message.sequence;
    if (found.failed() || sequence < from || sequence > last) return;
    const auto record = read_session(found.message.payload);
    if (record && has_expired(record->expiry(), store.worker.unix_ms()))
      watch_expiry(store, *record, sequence);
    expire_sessions(store, sequence + 1, last);
  });
}

void sweep_hourly(mqtt_store& store) {
  store.worker.after(std::chrono::hours(1), [&store] {
    store.call("STREAM.INFO", session_stream, {}, [&store](const api_response& info) {
      expire_sessions(store, 1, number_at(info.json, "state", "last_seq"));
    });
    shared_group::remove_orphans(store);
    sweep_hourly(store);
  });
}

/// The sessions take turns. `previous` is the hash of the session that was probed last.
void probe_consumer_later(mqtt_store& store, const std::string& previous) {
  store.worker.after(10s, [&store, previous] {
    const auto may_expire = [](const auto& each) {
      return !each.second->consumers.clean_names().empty();
    };
    auto& all = store.sessions;
    auto next = std::find_if(all.upper_bound(previous), all.end(), may_expire);
    if (next == all.end() && !previous.empty()) next = std::ranges::find_if(all, may_expire);
    if (next == all.end()) return probe_consumer_later(store, {});
    const auto on_info = [&store, hash = next->first](const api_response& info) {
      if (info.error == api_error::consumer_not_found)
        for (const auto& [key, each] : store.sessions) each->consumers.restore_clean();
      probe_consumer_later(store, hash);
    };
    store.call("CONSUMER.INFO", message_stream, {}, on_info,
               next->second->consumers.clean_names().front());
  });
}

}  // namespace

void find_abandoned_wills(mqtt_store& store, const std::function<bool(std::string_view)>& may_run) {
  const auto load_state = [&store](response_handler next) {
    store.call("STREAM.INFO", session_stream, {}, std::move(next));
  };
  store.repeat_in_outage(300, load_state, [&store, may_run](const api_response& info) {
    scan_wills(store, 1, number_at(info.json, "state", "last_seq"), may_run);
  });
}

void watch_expired_consumers(mqtt_store& store) {
  probe_consumer_later(store, {});
}

void delete_abandoned_sessions(mqtt_store& store) {
  auto& scanned = *store.rules().scanned_accounts;
  const std::uint64_t mark = std::uint64_t{store.account.id()} + 1;
  if (scanned[mark % scanned.size()].exchange(mark) == mark) return;
  scan_sessions(store, 1, store.is_local() ? SIZE_MAX : remote_scan_records_max);
  shared_group::remove_orphans(store);
  if (store.is_local()) sweep_hourly(store);
}

}  // namespace wirebird::mqtt
