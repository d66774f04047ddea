#include "control/daemon/system/message_context.hh"

#include <random>
#include <string_view>

namespace wirebird::control {

namespace {

constexpr std::string_view letters =
    "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
constexpr std::size_t front_letters = 12;
constexpr std::size_t count_letters = 10;

}  // namespace

event_ids::event_ids() {
  std::random_device random;
  for (std::size_t i = 0; i < front_letters; ++i) front_ += letters[random() % letters.size()];
}

std::string event_ids::next() {
  std::string id = front_;
  std::uint64_t rest = ++count_;
  for (std::size_t i = 0; i < count_letters; ++i, rest /= letters.size())
    id += letters[rest % letters.size()];
  return id;
}

}  // namespace wirebird::control
