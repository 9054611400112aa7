// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/audit_log.h"

#include <QLoggingCategory>

#include <utility>

namespace dynakv::server {
namespace {

Q_LOGGING_CATEGORY(lcAudit, "dynakv.http.audit", QtInfoMsg)

constexpr qint64 kMinuteMs = 60'000;
constexpr qsizetype kAddressesMax = 20;

} // namespace

base::api::Caller callerOf(const QHostAddress &client, const security::Rights *token)
{
    // A port for both versions of IP sees an IPv4 client as ::ffff:10.0.0.9.
    const QByteArray address = client.toString().toUtf8();
    return {address.startsWith("::ffff:") && address.contains('.') ? address.sliced(7) : address,
            token && token->id != 0 ? security::tokenIdText(token->id) : QByteArray(),
            token ? token->name : QByteArray()};
}

AuditLog::~AuditLog()
{
    tick(m_minuteEndMs);
}

QByteArray AuditLog::lineFor(const QByteArray &command, const security::Rights *token,
                             const QHostAddress &client)
{
    return callerOf(client, token).text() + ": " + command;
}

void AuditLog::operated(const QByteArray &line, const QByteArray &result)
{
    qCInfo(lcAudit, "%s: %s", line.constData(), result.constData());
}

void AuditLog::operated(const QByteArray &line, int status)
{
    operated(line, QByteArray::number(status));
}

void AuditLog::interrupted(const QByteArray &line)
{
    qCInfo(lcAudit, "%s: the node stopped before it had the result", line.constData());
}

void AuditLog::refused(const QHostAddress &client, const security::Rights *token, int status,
                       qint64 nowMs)
{
    refused(client, token, QByteArray::number(status), nowMs);
}

void AuditLog::refused(const QHostAddress &client, const security::Rights *token,
                       const QByteArray &why, qint64 nowMs)
{
    tick(nowMs);
    if (m_refused.isEmpty())
        m_minuteEndMs = nowMs + kMinuteMs;
    if (m_refused.size() >= kAddressesMax && !m_refused.contains(client)) {
        ++m_refusedOthers;
        return;
    }
    if (++m_refused[client] == 1)
        qCInfo(lcAudit, "%s was refused: %s", callerOf(client, token).text().constData(),
               why.constData());
}

void AuditLog::tick(qint64 nowMs)
{
    if (m_refused.isEmpty() || nowMs < m_minuteEndMs)
        return;
    const auto refused = std::exchange(m_refused, {});
    for (auto each = refused.begin(); each != refused.end(); ++each) {
        if (each.value() > 1)
            qCInfo(lcAudit, "%s was refused %d times within a minute",
                   qPrintable(each.key().toString()), each.value());
    }
    if (const int others = std::exchange(m_refusedOthers, 0); others > 0)
        qCInfo(lcAudit, "more addresses were refused, %d times within a minute", others);
}

} // namespace dynakv::server
