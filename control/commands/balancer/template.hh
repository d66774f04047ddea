#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::commands {

/// What a template can show. A name stands for a text or for a list; within a list also the texts
/// around it count. A list with a name like `a.*` stands in for each `a.NAME` that is missing.
struct template_data {
  std::map<std::string, std::string, std::less<>> texts{};
  std::map<std::string, std::vector<template_data>, std::less<>> lists{};
};

/// Fills in a template in a part of the Mustache language, mustache(5): `{{name}}` is a text;
/// `{{#name}}...{{/name}}` is there once for each entry of a list, or once if a text is not empty;
/// `{{^name}}...{{/name}}` if there is no entry, or an empty text. A line with nothing but one of
/// those tags disappears. Nothing is escaped. Throws a failure with the line for unknown names and
/// sections without an end.
[[nodiscard]] std::string fill_in(std::string_view text, const template_data&);

}  // namespace wirebird::commands
