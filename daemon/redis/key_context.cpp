// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/key_context.h"

#include "daemon/redis/key_space.h"
#include "shared/text/strict_json.h"

namespace dynakv::redis {
namespace {

bool isStoredAsJson(const QByteArray &value)
{
    // Most texts are ruled out by their first byte, which saves the parser.
    return !value.isEmpty() && QByteArrayView("{[-0123456789tfn").contains(value.front()) &&
           text::isJsonValue(value);
}

} // namespace

KeyContext::KeyContext(QByteArrayView key, const core::Record *live, qint64 wallMs,
                       qsizetype valueBytesMax, core::Effort effort)
    : isLongRun(effort == core::Effort::Long)
    , budget(isLongRun ? ScriptBudget::forLongRun(valueBytesMax) : ScriptBudget::forShortRun())
    , m_key(key)
    , m_live(live)
    , m_wallMs(wallMs)
    , m_valueBytesMax(valueBytesMax)
{
    if (live == nullptr)
        return;
    m_exists = true;
    m_expiresAtMs = live->expiresAtMs;
    m_value = live->value;
    if (live->contentType.isEmpty() && m_value.startsWith('"'))
        m_value = text::fromJsonString(m_value).value_or(m_value);
}

/// Uses the version, because a change of only the expiry keeps the tag.
QByteArray KeyContext::stateOf(const core::Record *live)
{
    return live ? live->version.toString() : "none";
}

bool KeyContext::isNamed(QByteArrayView name) const
{
    return m_key != kNoKey && nameOf(m_key) == name;
}

QByteArray &KeyContext::edit()
{
    m_exists = m_hasNewValue = true;
    return m_value;
}

void KeyContext::expireAt(qint64 atMs)
{
    if (atMs <= m_wallMs)
        return remove();
    m_expiresAtMs = atMs;
    m_hasNewExpiry = true;
}

void KeyContext::persist()
{
    m_hasNewExpiry |= std::exchange(m_expiresAtMs, 0) != 0;
}

void KeyContext::remove()
{
    m_exists = false;
    m_value.clear();
    m_expiresAtMs = 0;
}

core::Change KeyContext::change() const
{
    using Kind = core::Change::Kind;
    if (!m_exists)
        return {m_live ? Kind::Delete : Kind::None};
    if (m_hasNewValue) {
        return {Kind::Value, m_value,
                isStoredAsJson(m_value) ? QByteArray()
                                        : QByteArrayLiteral("application/octet-stream"),
                m_expiresAtMs};
    }
    if (m_hasNewExpiry)
        return {.kind = Kind::Expiry, .expiresAtMs = m_expiresAtMs};
    return {};
}

} // namespace dynakv::redis
