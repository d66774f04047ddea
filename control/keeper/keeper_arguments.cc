#include "control/keeper/keeper.hh"
#include "control/keeper/keeper_messages.hh"

#include <cstddef>
#include <cstdlib>

namespace wirebird::agent {

std::vector<std::string> keeper_arguments::words() const {
  std::vector<std::string> all{keeper_name, store_dir, program, user,
                               is_clustered ? "clustered" : "standalone"};
  for (const unsigned cpu : cpus) all.push_back(std::to_string(cpu));
  return all;
}

std::optional<keeper_arguments> keeper_arguments::from_words(const std::vector<std::string>& all) {
  constexpr std::size_t first_cpu = 5;
  if (all.size() < first_cpu) return std::nullopt;
  keeper_arguments given{all[1], all[2], all[3], all[4] == "clustered", {}};
  for (std::size_t i = first_cpu; i < all.size(); ++i)
    given.cpus.push_back(static_cast<unsigned>(std::strtoul(all[i].c_str(), nullptr, 10)));
  return given;
}

}  // namespace wirebird::agent
