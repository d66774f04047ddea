#pragma once

#include "control/daemon/tier/roster.hh"

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/fwd.hpp>

namespace wirebird::control::tier {

/// Takes what a server's answer says about the links that it should have. `kind`: of the request.
void read_link_facts(node&, std::string_view kind, const boost::json::value& data, moment now);

/// returns: the links in a Wirebird server's NODEZ that it dials and that are not up.
[[nodiscard]] std::vector<down_link> dialled_links_down(const boost::json::value& nodez,
                                                        moment now);

/// Which links of the tier are down, by the recent answers of its servers.
struct link_survey {
  link_survey(const roster&, moment now);

  std::vector<down_link> down;
  /// The nodes that are lost or silent, but may well be running: no server that answers is in their
  /// cluster or has a link to them.
  std::set<std::string> cut_off;
};

}  // namespace wirebird::control::tier
