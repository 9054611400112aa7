// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/key_context.h"

#include "daemon/redis/commands.h"
#include "daemon/redis/key_space.h"
#include "shared/text/strict_json.h"
#include "shared/text/typed_value.h"

namespace dynakv::redis {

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
    m_kind = text::collectionKindOf(live->contentType);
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

bool KeyContext::expectString(Reply &reply) const
{
    if (m_kind)
        reply.error(kWrongType);
    return !m_kind;
}

const Collection *KeyContext::collection(Collection::Kind kind, Reply &reply)
{
    if (m_exists && m_kind != kind) {
        reply.error(kWrongType);
        return nullptr;
    }
    if (!m_exists) {
        m_collection = Collection{kind};
        m_jsonBytesMax = 2;
    } else if (!m_collection) {
        // Parsing takes about 25 ms for each MiB, which other connections must not wait for.
        if (!isLongRun && m_value.size() > core::kShortBytesMax) {
            reachLimit("ERR the collection is too large for this thread");
            return nullptr;
        }
        auto parsed = Collection::fromJson(kind, m_value);
        if (!parsed) {
            reply.error("ERR the stored value is damaged: " + parsed.error().message);
            return nullptr;
        }
        m_collection = *std::move(parsed);
        m_jsonBytesMax = m_value.size();
    }
    m_collectionWork += std::ssize(m_collection->entries);
    return &*m_collection;
}

bool KeyContext::editCollection(std::span<const QByteArray> added, Reply &reply,
                                const CollectionEdit &edit)
{
    // An escape has six characters. The rest is for separators, and for a number that grows.
    constexpr qsizetype kNumberBytesMax = 400;
    qsizetype bytesMax = m_jsonBytesMax;
    for (const QByteArray &word : added)
        bytesMax += 6 * word.size() + kNumberBytesMax;
    // Only near the limit is the text written now, to know its size.
    const bool mayExceed = !added.empty() && bytesMax > m_valueBytesMax;
    std::optional<Collection> before = mayExceed ? m_collection : std::nullopt;
    if (!edit(m_collection->entries))
        return true;
    m_collection->sort();
    if (mayExceed) {
        bytesMax = m_collection->toJson().size();
        m_collectionWork += bytesMax;
        if (bytesMax > m_valueBytesMax) {
            m_collection = std::move(before);
            reply.error(kCollectionTooLarge);
            return false;
        }
    }
    m_jsonBytesMax = bytesMax;
    m_exists = m_hasNewValue = true;
    m_kind = m_collection->kind;
    if (m_collection->entries.empty())
        remove();
    return true;
}

QByteArray &KeyContext::edit()
{
    m_kind.reset();
    m_collection.reset();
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
    m_kind.reset();
    m_expiresAtMs = 0;
}

core::Change KeyContext::change() const
{
    using Kind = core::Change::Kind;
    if (!m_exists)
        return {m_live ? Kind::Delete : Kind::None};
    if (m_hasNewValue && m_kind)
        return {Kind::Value, m_collection->toJson(), text::contentTypeOf(*m_kind), m_expiresAtMs};
    if (m_hasNewValue) {
        return {Kind::Value, m_value,
                text::isStoredAsJson(m_value) ? QByteArray()
                                              : QByteArrayLiteral("application/octet-stream"),
                m_expiresAtMs};
    }
    if (m_hasNewExpiry)
        return {.kind = Kind::Expiry, .expiresAtMs = m_expiresAtMs};
    return {};
}

} // namespace dynakv::redis
