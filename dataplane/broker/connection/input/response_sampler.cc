#include "dataplane/broker/connection/input/response_sampler.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/subjects/account.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

namespace {

/// A sample takes some hundred instructions, so these are about 0.03 % of a worker's time.
constexpr std::uint32_t response_samples_max = 1024;
/// A period of 15 s then has enough samples for a 99th percentile.
constexpr std::uint32_t samples_per_responder = 16;
/// Those of 16 s. The samples of a slower service stand for more requests.
constexpr std::size_t open_samples_max = 256;
/// The same for a subscription that has never answered, so that a tap costs little.
constexpr std::size_t open_samples_of_listener = 4;
constexpr std::uint32_t overdue_samples_max = 2;
/// On average. With their index, they take about as much memory as the responder.
constexpr std::size_t samples_per_place = 16;
/// A subscription that is not measured tries again after so many requests.
constexpr std::uint16_t unmeasured_requests = 255;

publisher& client_of(const subscription& by) noexcept {
  WIREBIRD_ASSERT(by.kind == subscriber_kind::client && !by.retired);
  return static_cast<publisher&>(*by.owner);
}

}  // namespace

response_sampler::response_sampler(output_context& flow, const siphash_key& secret)
    : flow_(flow),
      hash_(secret),
      choices_(hash_("responses")),
      samples_left_(response_samples_max),
      samples_each_(samples_per_responder) {}

response_sampler::~response_sampler() {
  WIREBIRD_ASSERT(place_of_.empty() && samples_.size() == 0);
}

std::size_t response_sampler::responders_max() const noexcept {
  constexpr std::size_t fewest = 64;
  const std::size_t bytes = flow_.rules.heap_bytes_max / flow_.workers / 32;
  return std::clamp(bytes / sizeof(responder), fewest, protocol::plane::response_rows);
}

void response_sampler::sample(subscription& by, std::string_view reply, std::uint32_t more) {
  const instant now = flow_.tasks.now();
  // A message from a stream wants an acknowledgement, and the stream measures those itself.
  const bool is_request = !reply.starts_with("$JS");
  responder* const own = is_request || by.is_sampled ? responder_of(by, now) : nullptr;
  if (own == nullptr) {
    by.requests_to_skip() = unmeasured_requests;
    return;
  }
  own->rate.on_sample();
  count(*own, own->skipped + 1 + more, now);
  if (!is_request) return;
  const std::uint64_t key = hash_(reply, by.owner->id());
  request_entry* const known = samples_.find(key);
  if ((known != nullptr && !replaces(*own, *known)) || !may_add_sample(*own)) {
    // The latest sample is the most likely one to have the same outcome.
    request_entry* const latest = own->keys.empty() ? nullptr : samples_.find(own->keys.back());
    if (latest != nullptr && !latest->is_overdue)
      latest->weight += std::exchange(own->unsampled, 0);
    return;
  }
  if (known != nullptr) remove(*known);
  --samples_left_;
  static_cast<sampled_request&>(samples_.begin(key, now)) = {
      .of = own,
      .delivered = now,
      .weight = std::exchange(own->unsampled, 0),
      .tag = client_of(by).served_requests().add_sample(reply)};
  own->keys.push_back(key);
  own->history.on_sample(now);
}

/// A client that taps its own service gets each request twice. The answer belongs to the
/// subscription with the longer subject.
bool response_sampler::replaces(const responder& own, const request_entry& known) noexcept {
  return known.is_overdue || own.by.subject->text().size() > known.of->by.subject->text().size();
}

bool response_sampler::may_add_sample(const responder& own) const noexcept {
  const std::size_t limit =
      own.history.has_answered() ? open_samples_max : open_samples_of_listener;
  // Subscriptions that have stopped answering must leave samples for the others.
  return samples_left_ > 0 && own.keys.size() - own.overdue < limit &&
         (own.keys.size() < open_samples_of_listener ||
          samples_.size() < samples_per_place * responders_max());
}

response_sampler::responder* response_sampler::responder_of(subscription& by, instant now) {
  if (by.is_sampled) return places_[place_of_.find(&by)->second].held.get();
  if (by.retired || by.owner->terms().is_control) return nullptr;
  // The requests of a catalogue say nothing about a service's own work.
  const std::string_view subject = plain_subject(by.subject->text());
  const std::string& discovery = flow_.rules.service_prefix;
  if (subject.starts_with(discovery) && subject.substr(discovery.size()).starts_with('.'))
    return nullptr;
  if (samples_left_ > 0 && place_of_.size() >= responders_max()) make_room_for(by, now);
  if (samples_left_ == 0 || place_of_.size() >= responders_max() || flow_.heap.is_full()) {
    flow_.counts.responders_not_measured.add();
    return nullptr;
  }
  if (free_places_.empty()) {
    free_places_.push_back(places_.size());
    places_.emplace_back();
  }
  const std::size_t place = free_places_.back();
  free_places_.pop_back();
  place_of_[&by] = place;
  by.is_sampled = true;
  return (places_[place].held = std::make_unique<responder>(by, now)).get();
}

void response_sampler::make_room_for(const subscription& newcomer, instant now) noexcept {
  constexpr int candidates_max = 16;
  for (int i = 0; i < candidates_max; ++i) {
    const responder* const one = places_[next_candidate_++ % places_.size()].held.get();
    if (one == nullptr) continue;
    const bool is_idle = now - one->history.last_request() > response_history::patience_max;
    if (is_idle || one->history.only_listens() ||
        (one->by.group == nullptr && newcomer.group != nullptr)) {
      one->by.requests_to_skip() = is_idle ? 0 : unmeasured_requests;
      return forget(one->by);
    }
  }
}

void response_sampler::count(responder& own, std::uint32_t requests, instant now) noexcept {
  own.history.add_requests(requests, now);
  own.window_requests += requests;
  own.unsampled += requests;
  own.skipped = own.rate.draw_gap(choices_) - 1;
  own.by.requests_to_skip() = static_cast<std::uint16_t>(own.skipped);
}

void response_sampler::on_published(std::uint64_t client, std::string_view subject,
                                    instant now) noexcept {
  request_entry* const answered = samples_.find(hash_(subject, client));
  if (answered == nullptr) return;
  responder& own = *answered->of;
  own.history.on_answer(now - answered->delivered, answered->is_overdue ? 1 : answered->weight,
                        own.keys.back() != answered->key, now);
  remove(*answered);
}

void response_sampler::remove(request_entry& gone) noexcept {
  responder& own = *gone.of;
  client_of(own.by).served_requests().remove_sample(gone.tag);
  if (gone.is_overdue) --own.overdue;
  own.keys.erase(std::ranges::find(own.keys, gone.key));
  samples_.erase(gone.key);
}

void response_sampler::forget(subscription& by) noexcept {
  const auto found = place_of_.find(&by);
  WIREBIRD_ASSERT(by.is_sampled && found != place_of_.end());
  std::unique_ptr<responder>& own = places_[found->second].held;
  while (!own->keys.empty()) remove(*samples_.find(own->keys.front()));
  own.reset();
  free_places_.push_back(found->second);
  place_of_.erase(found);
  by.is_sampled = false;
}

void response_sampler::end_window() noexcept {
  samples_left_ = response_samples_max;
  // Half of the samples remain for subscriptions whose traffic grows.
  samples_each_ = std::clamp(response_samples_max / 2 / (std::exchange(active_, 0) + 1), 1U,
                             samples_per_responder);
}

bool response_sampler::expire(std::size_t count, instant now) noexcept {
  for (; count > 0; --count) {
    request_entry* const oldest = samples_.overdue(response_history::patience_min, now);
    if (oldest == nullptr) return true;
    responder& own = *oldest->of;
    const duration age = now - oldest->delivered;
    if (!oldest->is_overdue && age >= own.history.patience()) {
      own.history.on_unanswered(oldest->weight);
      oldest->is_overdue = true;
      ++own.overdue;
    }
    if (oldest->is_overdue &&
        (own.overdue > overdue_samples_max || age >= response_history::patience_max))
      remove(*oldest);
    else
      samples_.begin(oldest->key, now);
  }
  return false;
}

const protocol::plane::response_row* response_sampler::end_window_at(std::size_t place,
                                                                     instant now) noexcept {
  WIREBIRD_ASSERT(place < places_.size());
  auto& [own, has_row] = places_[place];
  if (own != nullptr) {
    const std::uint32_t passed = own->skipped - own->by.requests_to_skip();
    const std::uint64_t requests = own->window_requests + passed;
    own->rate.end_window(requests, samples_each_);
    count(*own, passed, now);
    own->window_requests = 0;
    if (requests > 0) ++active_;
    const bool has_changed = own->history.end_window(now);
    // A silent queue member is shown, because its siblings may prove that it should answer.
    if (own->by.owner->is_open() && (own->history.has_answered() || own->by.group != nullptr)) {
      if (std::exchange(has_row, true) && !has_changed) return nullptr;
      const client_identity client = own->by.owner->identity();
      row_.cid = client.id;
      row_.account_id = own->by.owner->terms().account->id;
      row_.port = client.remote.port;
      row_.address = client.remote.address.octets;
      row_.name.assign(client.name);
      row_.queue.assign(own->by.group == nullptr ? std::string_view() : own->by.group->text());
      row_.subject.assign(plain_subject(own->by.subject->text()));
      own->history.describe(row_, now);
      return &row_;
    }
  }
  if (!std::exchange(has_row, false)) return nullptr;
  row_ = {};
  return &row_;
}

}  // namespace wirebird::broker
