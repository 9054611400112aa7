// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/access_log.h"

#include <limits>

namespace dynakv::server {
namespace {

Q_LOGGING_CATEGORY(lcAccess, "dynakv.http.access", QtInfoMsg)

constexpr qsizetype kLoggedKeyBytes = 256;

/// Keys are percent-encoded, so that no key can add a line to the log.
QByteArray keysText(const AccessLog::Keys &keys)
{
    if (keys.count == 0)
        return {};
    return ", key " + keys.first.left(kLoggedKeyBytes).toPercentEncoding("/:@") +
           (keys.first.size() > kLoggedKeyBytes ? "..." : "") +
           (keys.count > 1 ? " and " + QByteArray::number(keys.count - 1) + " more" : QByteArray());
}

} // namespace

AccessLog::AccessLog(base::Counter &slowRequests, int slowMs)
    : m_category(lcAccess())
    , m_slowRequests(slowRequests)
    , m_slowUs(slowMs > 0 ? qint64{slowMs} * 1000 : std::numeric_limits<qint64>::max())
{
}

void AccessLog::add(const base::api::Caller &caller, const QByteArray &request, const Keys &keys,
                    const QByteArray &result, qint64 tookUs, qint64 nowMs)
{
    const QByteArray line = caller.text() + ": " + request + ' ' + result + " in " +
                            QByteArray::number(static_cast<double>(tookUs) / 1000, 'f', 1) + " ms" +
                            (isDetailed() ? keysText(keys) : QByteArray());
    qCDebug(lcAccess, "%s", line.constData());
    if (tookUs <= m_slowUs)
        return;
    m_slowRequests.add();
    if (const auto keptBack = m_slowLines.admit(nowMs)) {
        const QByteArray others =
            *keptBack == 0 ? QByteArray() : " (" + QByteArray::number(*keptBack) + " more like it)";
        qCInfo(lcAccess, "slow request from %s%s", line.constData(), others.constData());
    }
}

} // namespace dynakv::server
