// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/limits.h"

#include <algorithm>
#include <vector>

namespace dynakv::core {

/// Limits for each setting that has a rule per prefix: the number of rules, and the size of a
/// prefix.
inline constexpr std::size_t kRulesMax = base::limits::kHistoryRulesMax;
inline constexpr qsizetype kRulePrefixBytesMax = base::limits::kHistoryPrefixBytesMax;

/// Takes the rules of \a other that are newer: for each prefix, the greater `rank()` wins. \a rules
/// stay sorted by prefix. Returns whether they have changed.
template <typename Rule>
bool mergeRules(std::vector<Rule> &rules, const std::vector<Rule> &other)
{
    const std::vector<Rule> before = rules;
    for (const Rule &rule : other) {
        const auto at = std::ranges::lower_bound(rules, rule.prefix, {}, &Rule::prefix);
        if (at == rules.end() || at->prefix != rule.prefix)
            rules.insert(at, rule);
        else if (rule.rank() > at->rank())
            *at = rule;
    }
    rules.resize(std::min(rules.size(), kRulesMax));
    return rules != before;
}

} // namespace dynakv::core
