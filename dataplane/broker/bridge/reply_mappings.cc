#include "dataplane/broker/bridge/reply_mappings.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/limits.hh"
#include "protocol/put_text.hh"

#include <array>
#include <span>
#include <utility>

namespace wirebird::broker {

namespace {

constexpr std::string_view id_alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
constexpr unsigned bits_per_letter = 5;
constexpr std::size_t id_letters = 11;
constexpr std::size_t inbox_letters = 7;
constexpr std::uint64_t id_context = 0x796c706572;  // "reply"

void spell_bits(std::uint64_t bits, std::span<char> token) noexcept {
#pragma GCC unroll 11
  for (char& letter : token) {
    letter = id_alphabet[bits % id_alphabet.size()];
    bits >>= bits_per_letter;
  }
}

}  // namespace

std::string token_of(std::uint64_t bits, std::size_t size) {
  std::string token(size, ' ');
  spell_bits(bits, token);
  return token;
}

void reply_mapping::on_dropped(counters& counts) {
  counts.reply_mappings_evicted.add();
}

void reply_mapping::on_expired(instant now) {
  owner.report_expiry(*this, now);
}

reply_mappings::reply_mappings(const collaborators& with, const siphash_key& secret,
                               std::string_view worker_name)
    : with_(with), secret_(secret), prefix_(std::string("_R_.").append(worker_name)) {}

reply_mappings::~reply_mappings() {
  clear();
}

void reply_mappings::clear() {
  for (auto& [payer, owed] : by_payer_) {
    owed.disarm();
    while (reply_mapping* const oldest = owed.oldest()) close(*oldest);
  }
}

[[gnu::flatten]] reply_mapping& reply_mappings::open(account_state& payer, std::uint64_t connection,
                                                     std::string_view subject,
                                                     std::string_view reply,
                                                     std::size_t extra_bytes) {
  auto mapping = std::make_unique<reply_mapping>(*this);
  // A client of the exporter that did not get the request cannot guess its reply subject.
  const std::array<std::uint64_t, 2> words{id_context, ++opened_};
  mapping->id =
      siphash(secret_, {reinterpret_cast<const std::uint8_t*>(words.data()), sizeof words}) >>
      (64 - id_letters * bits_per_letter);
  mapping->number = opened_;
  mapping->payer = &payer;
  const std::size_t names_bytes = reply.size() + subject.size();
  if (names_bytes > mapping->short_names.size())
    mapping->long_names = std::make_unique_for_overwrite<char[]>(names_bytes);
  char* const names = mapping->long_names ? mapping->long_names.get() : mapping->short_names.data();
  mapping->names = {names, protocol::put(protocol::put(names, reply), subject)};
  mapping->reply = {names, reply.size()};
  reply_mapping& opened = *mapping;
  debts_of(payer).mappings.push_back(opened);
  ++payer.open_responses;
  const std::size_t bytes = sizeof opened + (opened.long_names ? names_bytes : 0) + extra_bytes;
  with_.store.add({payer.record.get(), reply_kind::mapping, connection}, opened.id,
                  std::move(mapping), bytes);
  return opened;
}

void reply_mappings::renew(reply_mapping& mapping, instant now) {
  with_.store.renew(mapping, std::max(mapping.threshold, duration::zero()), now);
}

void reply_mappings::append_prefix(std::string& out, std::uint32_t inbox) const {
  out.append(prefix_);
  if (inbox != 0) out.append("-").append(token_of(inbox, inbox_letters));
  out.push_back('.');
}

[[gnu::flatten]] void reply_mappings::append_subject(std::string& out,
                                                     const reply_mapping& mapping) const {
  std::array<char, 1 + id_letters> tail{'.'};
  spell_bits(mapping.id, std::span(tail).subspan(1));
  if (mapping.inbox == 0) [[likely]] {
    out.append(prefix_).append(tail.data(), tail.size());
  } else {
    append_prefix(out, mapping.inbox);
    out.append(tail.data() + 1, id_letters);
  }
  if (mapping.sample != nullptr) out.append(with_.latency.reply_suffix());
}

reply_mapping* reply_mappings::find(std::string_view subject) const noexcept {
  if (!subject.starts_with(prefix_)) return nullptr;
  subject.remove_prefix(prefix_.size());
  const std::size_t dot = subject.starts_with('-') ? 1 + inbox_letters : 0;
  if (subject.size() <= dot + id_letters || subject[dot] != '.') return nullptr;
  subject.remove_prefix(dot + 1);
  std::uint64_t id = 0;
  for (std::size_t i = id_letters; i > 0; --i) {
    const char letter = subject[i - 1];
    const bool is_digit = letter >= '2' && letter <= '7';
    if (!is_digit && (letter < 'A' || letter > 'Z')) return nullptr;
    id = id << bits_per_letter | static_cast<unsigned>(is_digit ? letter - '2' + 26 : letter - 'A');
  }
  auto* const found = static_cast<reply_mapping*>(with_.store.find(reply_kind::mapping, id));
  if (found == nullptr) return nullptr;
  const std::string_view suffix = found->sample == nullptr ? "" : with_.latency.reply_suffix();
  return subject.substr(id_letters) == suffix ? found : nullptr;
}

void reply_mappings::close(reply_mapping& mapping) {
  with_.store.erase(mapping);
}

reply_mapping* reply_mappings::debts::oldest() noexcept {
  if (!swept.empty()) return &swept.front();
  return mappings.empty() ? nullptr : &mappings.front();
}

void reply_mappings::on_unsubscribed(const account_state& account) {
  WIREBIRD_ASSERT(account.open_responses > 0);
  debts& owed = debts_of(account);
  owed.needs_sweep = true;
  if (!owed.is_armed()) with_.timers.arm(owed, instant{});
}

/// A sweep looks at the mappings that were open when it began, but only after a pause: a client may
/// subscribe to its reply subject just after the request.
void reply_mappings::sweep(debts& owed, instant now) {
  if (owed.sweep_to != 0) {
    for (std::size_t left = reply_mappings_per_sweep_step;
         !owed.mappings.empty() && owed.mappings.front().number <= owed.sweep_to; --left) {
      if (left == 0) return with_.timers.arm(owed, now + timer_wheel::tick);
      reply_mapping& next = owed.mappings.pop_front();
      if (!is_abandoned(next)) {
        owed.swept.push_back(next);
        continue;
      }
      if (next.sample != nullptr)
        with_.latency.report(*next.sample, latency_status::request_timeout, now);
      close(next);
    }
    owed.swept.splice_back(owed.mappings);
    owed.mappings.splice_back(owed.swept);
  }
  owed.sweep_to = std::exchange(owed.needs_sweep, false) ? opened_ : 0;
  if (owed.sweep_to != 0) with_.timers.arm(owed, now + reply_sweep_pause);
}

bool reply_mappings::is_abandoned(const reply_mapping& mapping) {
  if (mapping.sample != nullptr && mapping.sample->is_answered()) return false;
  // In a chain of imports the earlier mapping is the older one, so the sweep has seen it already.
  if (mapping.reply.starts_with(prefix_)) return find(mapping.reply) == nullptr;
  return with_.interest.match(mapping.reply, mapping.requester->id)->fan_out() == 0;
}

void reply_mappings::report_expiry(const reply_mapping& mapping, instant now) {
  if (mapping.sample == nullptr || !mapping.sample->is_answered()) {
    with_.counts.reply_mappings_expired.add();
    if (mapping.sample != nullptr)
      with_.latency.report(*mapping.sample, latency_status::service_timeout, now);
  } else {
    with_.counts.latency_samples_lost.add();
  }
}

}  // namespace wirebird::broker
