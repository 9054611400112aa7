// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/key_context.h"

#include "daemon/redis/commands.h"
#include "daemon/redis/key_space.h"
#include "shared/text/strict_json.h"
#include "shared/text/typed_value.h"

namespace dynakv::redis {
namespace {

constexpr QByteArrayView kMissingSince = "none since ";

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
    m_kind = text::collectionKindOf(live->contentType);
    if (live->contentType.isEmpty() && m_value.startsWith('"'))
        m_value = text::fromJsonString(m_value).value_or(m_value);
}

/// Uses the version, because a change of only the expiry keeps the tag.
QByteArray KeyContext::stateOf(const core::Record *live)
{
    return live ? live->version.toString() : "none";
}

QByteArray KeyContext::missingSince(quint64 tagClock)
{
    return kMissingSince.toByteArray() + QByteArray::number(tagClock);
}

/// An older record of a missing key is no change, because members purge at different times.
bool KeyContext::beganIn(const QByteArray &state, quint64 tagClock) const
{
    if (!state.startsWith(kMissingSince))
        return state == stateOf(m_live);
    return m_live == nullptr && tagClock <= state.sliced(kMissingSince.size()).toULongLong();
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

std::optional<CollectionText> KeyContext::collection(Collection::Kind kind, Reply &reply)
{
    if (m_exists && m_kind != kind) {
        reply.error(kWrongType);
        return std::nullopt;
    }
    constexpr qsizetype kScannedBytesPerWork = 128;
    m_collectionWork += m_value.size() / kScannedBytesPerWork;
    return CollectionText(kind, m_value, &m_steps);
}

void KeyContext::run(const Command &command, const Args &args, Reply &reply)
{
    // A quarter of a millisecond. Other connections must not wait for more.
    constexpr qsizetype kShortStepsMax = 20'000;
    const bool isLimited = !isLongRun && m_value.size() > core::kShortBytesMax;
    m_steps.max = isLimited ? m_steps.taken + kShortStepsMax : CollectionText::Steps().max;
    command.onKey(args, *this, reply);
    if (m_steps.areUsedUp())
        reachLimit("ERR the collection is too large for this thread");
}

bool KeyContext::editCollection(const CollectionText &collection, CollectionText::Edit edit,
                                Reply &reply)
{
    const bool adds = !edit.added.empty();
    if (edit.isEmpty() || (!adds && !m_exists))
        return true;
    QByteArray json = collection.edited(std::move(edit));
    if (adds && json.size() > m_valueBytesMax) {
        reply.error(kCollectionTooLarge);
        return false;
    }
    m_value = std::move(json);
    m_exists = m_hasNewValue = true;
    m_kind = collection.kind();
    if (m_value.isEmpty())
        remove();
    return true;
}

QByteArray &KeyContext::edit()
{
    m_kind.reset();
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
    // WATCH must notice a key that these commands have created and deleted.
    if (!m_exists)
        return {m_live || m_hasNewValue ? Kind::Delete : Kind::None};
    if (m_hasNewValue && m_kind)
        return {Kind::Value, m_value, text::contentTypeOf(*m_kind), m_expiresAtMs};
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
