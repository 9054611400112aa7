// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/dialer.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace dynakv::core {

void Dialer::want(const std::map<Key, Wanted> &wanted, qint64 nowMs)
{
    std::erase_if(m_targets, [&](const auto &each) {
        return !wanted.contains(each.first) && each.second.dial == 0 && each.second.earlier.empty();
    });
    m_dueMs = nowMs;
    for (const auto &[key, want] : wanted) {
        const auto [it, isNew] = m_targets.try_emplace(key);
        Target &target = it->second;
        if (isNew)
            target.dueMs = nowMs + want.delayMs;
        if (target.endpoint == want.target)
            continue;
        target.failures = 0;
        target.fault.clear();
        if (!std::exchange(target.endpoint, want.target).isEmpty())
            target.dueMs = std::min(target.dueMs, nowMs + want.delayMs);
    }
    for (auto &[key, target] : m_targets) {
        if (wanted.contains(key))
            continue;
        target.endpoint = {}; // Kept until its dial or link has ended.
        if (target.isOpen)
            target.failures = 0; // It is not wanted because its link works.
    }
}

bool Dialer::isOutdated(quint64 tableHash)
{
    return std::exchange(m_tableHash, tableHash) != tableHash;
}

std::vector<Dial> Dialer::due(qint64 nowMs)
{
    if (nowMs < m_dueMs)
        return {}; // That is the usual case.
    int inFlight = 0;
    // The target that has waited longest comes first. Else a few addresses that never answer could
    // keep all others waiting forever.
    std::vector<Target *> waiting;
    m_dueMs = std::numeric_limits<qint64>::max();
    for (auto &[key, target] : m_targets) {
        if (target.dial != 0 && !target.isOpen) {
            const bool isMember = key.kind == Key::Kind::Member;
            if (isMember)
                target.dueMs = target.dialledMs + kPatienceMs;
            inFlight += !isMember || nowMs < target.dueMs ? 1 : 0;
            if (!isMember)
                continue;
        }
        if (target.endpoint.isEmpty())
            continue;
        m_dueMs = std::min(m_dueMs, target.dueMs);
        if (target.dueMs <= nowMs)
            waiting.push_back(&target);
    }
    std::stable_sort(waiting.begin(), waiting.end(), [](const Target *left, const Target *right) {
        return left->dueMs < right->dueMs;
    });
    std::vector<Dial> dials;
    for (Target *target : waiting) {
        if (inFlight++ >= kDialsMax)
            break;
        if (target->dial != 0 && !target->isOpen)
            target->earlier.push_back(target->dial);
        target->dial = ++m_lastDial;
        target->dialledMs = nowMs;
        target->isOpen = false;
        target->dueMs = nowMs + kForeignRetryMs;
        dials.push_back({target->dial, target->endpoint, target->turn++});
    }
    return dials;
}

std::optional<Dialer::Key> Dialer::opened(DialId dial)
{
    const auto it = byDial(dial);
    if (it == m_targets.end())
        return std::nullopt;
    Target &target = it->second;
    target.dial = dial;
    target.earlier.clear();
    target.isOpen = true;
    if (it->first.kind == Key::Kind::Member)
        target.dueMs = target.dialledMs + kForeignRetryMs;
    m_dueMs = std::min(m_dueMs, target.dueMs);
    return it->first;
}

std::optional<Dialer::Key> Dialer::closed(DialId dial, qint64 nowMs, bool isForeign, Random &random,
                                          const QByteArray &fault)
{
    const auto it = byDial(dial);
    if (it == m_targets.end())
        return std::nullopt;
    Target &target = it->second;
    if (target.endpoint.isEmpty())
        outdate(); // It is no longer wanted. The next want() removes it.
    target.fault = fault;
    target.wasTried = true;
    target.failures = std::min(target.failures + 1, 1'000'000);
    if (std::erase(target.earlier, dial) > 0)
        return it->first;
    target.dial = 0;
    const bool wasOpen = std::exchange(target.isOpen, false);
    const qint64 grown = kFirstRetryMs << std::min(target.failures - 1, 8);
    const qint64 retryMsMax = it->first.kind == Key::Kind::Member ? kFirstRetryMs
                              : it->first.kind == Key::Kind::Join ? m_joinRetryMsMax
                                                                  : kRetryMsMax;
    m_dueMs = nowMs;
    target.dueMs = nowMs + random.around(isForeign ? kForeignRetryMs : std::min(grown, retryMsMax));
    if (it->first.kind == Key::Kind::Member && !wasOpen && !isForeign)
        target.dueMs = std::min(target.dueMs, target.dialledMs + kPatienceMs);
    return it->first;
}

void Dialer::retryNow(qint64 nowMs)
{
    hurry(nowMs - kFirstRetryMs);
}

bool Dialer::wasTried(const Key &key) const
{
    const auto it = m_targets.find(key);
    return it != m_targets.end() && it->second.wasTried;
}

void Dialer::hurry(qint64 nowMs)
{
    for (auto &[key, target] : m_targets) {
        target.failures = 0;
        if (target.dial == 0 || target.isOpen) // Otherwise a second dial would follow its link.
            target.dueMs = std::min(target.dueMs, nowMs + kFirstRetryMs);
    }
    m_dueMs = nowMs;
}

int Dialer::failureCount(const Key &key) const
{
    const auto it = m_targets.find(key);
    return it == m_targets.end() ? 0 : it->second.failures;
}

QByteArray Dialer::faultOf(const Key &key) const
{
    const auto it = m_targets.find(key);
    if (it == m_targets.end() || it->second.fault.isEmpty() || it->second.endpoint.isEmpty())
        return {};
    return " (port " + QByteArray::number(it->second.endpoint.port) + ": " + it->second.fault + ')';
}

std::map<Dialer::Key, Dialer::Target>::iterator Dialer::byDial(DialId dial)
{
    return std::ranges::find_if(m_targets, [dial](const auto &each) {
        const Target &target = each.second;
        return dial != 0 && (target.dial == dial || std::ranges::count(target.earlier, dial) > 0);
    });
}

} // namespace dynakv::core
