#pragma once

#include "control/daemon/findings/book.hh"
#include "control/daemon/tier/tierz.hh"

#include <map>
#include <string>

namespace wirebird::control::findings {

/// Why the findings may be incomplete for one server.
struct gap {
  std::string reason;
  bool is_awaited = false;  ///< its answer is likely to come
};
using gaps = std::map<std::string, gap>;  ///< by the server's id

/// Whether the server has just answered, and is not known to be down.
[[nodiscard]] bool is_answering(const tier::node&, tier::moment now);

/// returns: the JSON of /findingz: the findings in `of_tier`, and those that the servers have made
/// themselves, as far as the viewer may see them.
[[nodiscard]] std::string render_findingz(const tier::roster&, const book& of_tier, gaps,
                                          const tier::viewer&, tier::moment now);

}  // namespace wirebird::control::findings
