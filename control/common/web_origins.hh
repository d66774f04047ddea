#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

/// Which web page has made a browser send a request (the Fetch standard). Any thread.
namespace wirebird::control {

/// The header fields of a request that name its page. A program usually sends only `Host`.
struct page_fields {
  std::optional<std::string_view> origin;
  std::optional<std::string_view> fetch_site;  ///< `Sec-Fetch-Site`
  std::string_view host;

  /// Whether a page of another origin has caused the request. `Host` decides only without
  /// `Sec-Fetch-Site`, because a proxy may have changed it.
  [[nodiscard]] bool is_foreign() const;
  /// Whether the page was loaded from the loopback of the browser's machine.
  [[nodiscard]] bool is_from_loopback() const;
  /// `listed`: origins, where `*` stands for all. returns: the value of
  /// `Access-Control-Allow-Origin` if they include the page; it refers to `origin` or is constant.
  [[nodiscard]] std::optional<std::string_view> grant_by(std::span<const std::string> listed) const;
};

}  // namespace wirebird::control
