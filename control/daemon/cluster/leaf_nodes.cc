#include "control/daemon/cluster/leaf_nodes.hh"

#include "protocol/route/leaf.hh"

#include <algorithm>
#include <utility>

namespace wirebird::control {

void leaf_nodes::configure(const std::string& settings, instant now) {
  const cluster_settings server = cluster_settings::parse(settings);
  const leaf_settings last = std::exchange(settings_, leaf_settings::parse(settings));
  // Workers close the connections of remotes that are gone.
  for (const leaf_settings::remote& each : last.remotes)
    if (std::ranges::count(settings_.remotes, each.key, &leaf_settings::remote::key) == 0)
      dialer_.remove(each.key);
  for (const leaf_settings::remote& each : settings_.remotes) {
    remote_settings remote{.connect = "{}",
                           .label = "the leafnode remote of account \"" + each.account + "\"",
                           .randomize = !each.is_ordered,
                           .pause = settings_.reconnect,
                           .connect_reports = server.connect_reports,
                           .reconnect_reports = server.reconnect_reports};
    for (const std::string& url : each.urls) remote.urls.push_back(host_port::parse(url));
    remote.proxy = each.proxy;
    dialer_.configure(each.key, std::move(remote), now);
  }
  announce_urls();
}

void leaf_nodes::on_opened(const opened_link& opened, instant /*now*/) {
  if (!dialer_.on_opened(opened))
    return actions_.close_link(opened.id, "", "Duplicate Remote LeafNode Connection");
  links_[opened.id] = opened;
}

void leaf_nodes::on_info(std::uint64_t link, std::string_view json, instant now) {
  const auto found = links_.find(link);
  protocol::leaf_info info;
  if (found == links_.end() || !protocol::read_info(json, info)) return;
  const auto remote =
      std::ranges::find(settings_.remotes, found->second.remote, &leaf_settings::remote::key);
  if (remote == settings_.remotes.end() || remote->ignores_gossip) return;
  if (!remote->proxy)  // otherwise the link's address is that of the proxy
    info.leafnode_urls =
        with_sender_address(std::move(info.leafnode_urls), found->second.address.host);
  dialer_.set_learnt_urls(remote->key, info.leafnode_urls, now);
}

void leaf_nodes::on_closed(std::uint64_t link, std::string_view reason, instant now) {
  const bool would_repeat = reason.find("Loop detected") != std::string_view::npos ||
                            reason.find("Permissions Violation") != std::string_view::npos;
  links_.erase(link);
  dialer_.on_closed(link, reason, now, would_repeat ? pause_after_fault : duration::zero());
}

void leaf_nodes::on_state_end(instant /*now*/) {
  is_following_ = true;
  actions_.set_info(protocol::link_kind::leaf, info_);
}

void leaf_nodes::on_routes(const cluster_view& cluster, instant /*now*/) {
  constexpr std::size_t url_bytes_max = 100;
  constexpr std::size_t urls_max = 128;  // together they fit one control line
  neighbour_urls_.clear();
  for (const cluster_view::route& each : cluster.routes)
    for (const std::string& url : each.leafnode_urls)
      if (!each.is_leaving && url.size() <= url_bytes_max && neighbour_urls_.size() < urls_max)
        neighbour_urls_.insert(url);
  announce_urls();
}

void leaf_nodes::announce_urls() {
  protocol::leaf_info info;
  info.leafnode_urls = settings_.urls;
  for (const std::string& url : neighbour_urls_)
    if (!settings_.urls.empty() && std::ranges::count(settings_.urls, url) == 0)
      info.leafnode_urls.push_back(url);
  if (const std::string last = std::exchange(info_, protocol::to_json(info)); last != info_)
    actions_.set_info(protocol::link_kind::leaf, info_);
}

void leaf_nodes::on_time(instant now) {
  if (is_following_ && !is_leaving_) dialer_.on_time(now);
}

void leaf_nodes::show(cluster_view& into) const {
  into.leaf = settings_;
  std::map<std::string, link_state> states = dialer_.states();
  for (const leaf_settings::remote& each : settings_.remotes) {
    link_state& one = into.dialled.emplace_back(states[each.key]);
    one.kind = "leaf";
    one.account = each.account;
    for (const std::string& url : each.urls) one.name.append(one.name.empty() ? "" : ", ") += url;
  }
}

instant leaf_nodes::next_time() const {
  return is_following_ && !is_leaving_ ? dialer_.next_time() : instant::max();
}

}  // namespace wirebird::control
