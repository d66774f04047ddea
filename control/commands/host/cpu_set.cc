#include "control/commands/host/cpu_set.hh"

#include "control/config/cpu_list.hh"

#include <algorithm>
#include <cstdint>
#include <iomanip>
#include <iterator>
#include <sstream>
#include <vector>

namespace wirebird::commands::host {

cpu_set parse_cpus(std::string_view list) {
  constexpr unsigned cpus_max = 8192;  // the largest NR_CPUS of x86-64
  const auto cpus = config::parse_cpu_list(list, cpus_max);
  if (!cpus || std::ranges::max(*cpus) >= cpus_max) return {};
  return {cpus->begin(), cpus->end()};
}

std::string list_of(const cpu_set& cpus) {
  std::string list;
  for (const unsigned cpu : cpus) {
    if (cpu == 0 || !cpus.contains(cpu - 1))
      list.append(list.empty() ? "" : ",").append(std::to_string(cpu));
    else if (!cpus.contains(cpu + 1))
      list.append("-").append(std::to_string(cpu));
  }
  return list;
}

std::string mask_of(const cpu_set& cpus) {
  std::vector<std::uint32_t> words(cpus.empty() ? 1 : *cpus.rbegin() / 32 + 1);
  for (const unsigned cpu : cpus) words[cpu / 32] |= 1U << (cpu % 32);
  std::ostringstream mask;
  mask << std::hex << std::setfill('0') << words.back();
  for (auto word = words.rbegin() + 1; word != words.rend(); ++word)
    mask << ',' << std::setw(8) << *word;
  return mask.str();
}

cpu_set without(const cpu_set& all, const cpu_set& removed) {
  cpu_set rest;
  std::ranges::set_difference(all, removed, std::inserter(rest, rest.end()));
  return rest;
}

}  // namespace wirebird::commands::host
