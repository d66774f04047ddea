#include "control/server/login/login_turns.hh"

#include <algorithm>
#include <functional>
#include <utility>

namespace wirebird::agent {

login_turns::login_turns(std::size_t most, std::size_t threads) noexcept
    : most_(most), threads_(threads) {}

ip_address login_turns::source_of(const ip_address& address) noexcept {
  ip_address source = address;
  if (!address.is_v4()) std::fill(source.octets.begin() + 8, source.octets.end(), 0);
  return source;
}

login_turns::turn login_turns::turn_of(const hashed_login& login) noexcept {
  const std::size_t name = std::hash<std::string>()(login.question->said.user);
  return {source_of(login.question->from), name % names_per_address};
}

std::optional<hashed_login> login_turns::add(hashed_login login) {
  const turn key = turn_of(login);
  auto from = std::ranges::find(sources_, key.address, &source::address);
  if (from == sources_.end()) from = sources_.insert(from, source{key.address, {}, 0});
  auto line = std::ranges::find(from->names, key.name, &name_line::name);
  if (line == from->names.end()) line = from->names.insert(line, name_line{key.name, {}});
  const auto expires = [](const hashed_login& one) { return one.question->expires; };
  line->waiting.insert(std::ranges::upper_bound(line->waiting, expires(login), {}, expires),
                       std::move(login));
  ++from->size;
  if (++size_ <= most_) return std::nullopt;
  return drop_oldest();
}

std::optional<hashed_login> login_turns::next() {
  for (auto from = sources_.begin(); from != sources_.end(); ++from)
    for (auto line = from->names.begin(); line != from->names.end(); ++line) {
      const turn key{from->address, line->name};
      if (!may_run(key)) continue;
      running_.push_back(key);
      from->names.splice(from->names.end(), from->names, line);
      sources_.splice(sources_.end(), sources_, from);
      return take(from, line, line->waiting.size() - 1);
    }
  return std::nullopt;
}

void login_turns::finish(const hashed_login& login) {
  const auto place = std::ranges::find(running_, turn_of(login));
  if (place != running_.end()) running_.erase(place);
}

bool login_turns::may_run(const turn& key) const noexcept {
  const auto has = static_cast<std::size_t>(std::ranges::count(running_, key));
  return threads_ == 1 || has + 1 < threads_;
}

hashed_login login_turns::take(std::list<source>::iterator from,
                               std::list<name_line>::iterator line, std::size_t position) {
  const auto place = line->waiting.begin() + static_cast<std::ptrdiff_t>(position);
  hashed_login taken = std::move(*place);
  line->waiting.erase(place);
  --size_;
  if (line->waiting.empty()) from->names.erase(line);
  if (--from->size == 0) sources_.erase(from);
  return taken;
}

hashed_login login_turns::drop_oldest() {
  const auto from = std::ranges::max_element(sources_, {}, &source::size);
  const auto line = std::ranges::max_element(
      from->names, {}, [](const name_line& one) { return one.waiting.size(); });
  return take(from, line, 0);
}

}  // namespace wirebird::agent
