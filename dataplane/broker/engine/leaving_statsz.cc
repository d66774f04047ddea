#include "dataplane/broker/engine/leaving_statsz.hh"

#include <charconv>
#include <string_view>

namespace wirebird::broker {

std::string leaving_statsz(std::string event) {
  // The engine writes JSON without white space, and a quote within a string has a backslash.
  const auto value_of = [&event](std::string_view key) {
    const std::size_t found = event.find(key);
    return found == std::string::npos ? event.size() : found + key.size();
  };
  for (const std::string_view key : {R"("max_memory":)", R"("max_storage":)"})
    if (const std::size_t at = value_of(key); at < event.size())
      event.replace(at, event.find_first_of(",}", at) - at, "0");
  constexpr unsigned usual_replicas = 3;
  unsigned servers = 0;
  std::from_chars(event.data() + value_of(R"("cluster_size":)"), event.data() + event.size(),
                  servers);
  if (const std::size_t at = value_of(R"("tags":[)"); servers > usual_replicas && at < event.size())
    event.insert(at, R"("!jetstream",)");
  return event;
}

}  // namespace wirebird::broker
