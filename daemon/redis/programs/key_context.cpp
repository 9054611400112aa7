// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/programs/key_context.h"

#include "daemon/pages/tree_editor.h"
#include "daemon/redis/protocol/commands.h"
#include "daemon/redis/protocol/key_space.h"
#include "shared/text/strict_json.h"
#include "shared/text/typed_value.h"

namespace dynakv::redis {
namespace {

constexpr QByteArrayView kMissingSince = "none since ";

} // namespace

KeyContext::KeyContext(QByteArrayView key, const core::Record *live, qint64 wallMs,
                       qsizetype valueBytesMax, core::Effort effort)
    : isLongRun(effort >= core::Effort::Long)
    , budget(effort == core::Effort::Slow ? ScriptBudget::forSlowRun(valueBytesMax)
             : isLongRun                  ? ScriptBudget::forLongRun(valueBytesMax)
                                          : ScriptBudget::forShortRun())
    , m_key(key)
    , m_wallMs(wallMs)
    , m_valueBytesMax(valueBytesMax)
    , m_only(live)
{
}

KeyContext::KeyContext(const core::TransactionInput &input, QByteArray prefix,
                       const KeyFault &faultOf, qsizetype valueBytesMax)
    : KeyContext(kNoKey, nullptr, input.wallMs, valueBytesMax, input.effort)
{
    m_prefix = std::move(prefix);
    m_input = &input;
    m_faultOf = &faultOf;
}

KeyContext::Held::Held(const core::Record *live)
    : stored(live)
{
    if (live == nullptr)
        return;
    existed = exists = true;
    expiresAtMs = live->expiresAtMs;
    value = live->value;
    kind = text::collectionKindOf(live->contentType);
    isRoot = core::isRoot(*live);
    if (live->contentType.isEmpty() && value.startsWith('"'))
        value = text::fromJsonString(value).value_or(value);
}

/// A change of only the expiry keeps the tag. The version would also change with each lock.
QByteArray KeyContext::stateOf(const core::Record *live)
{
    return live ? tagOf(*live).toString() + ' ' + QByteArray::number(live->expiresAtMs) : "none";
}

QByteArray KeyContext::missingSince(quint64 tagClock)
{
    return kMissingSince.toByteArray() + QByteArray::number(tagClock);
}

/// An older record of a missing key is no change, because members purge at different times.
bool KeyContext::isIn(const QByteArray &state, const core::Record *live, quint64 tagClock)
{
    if (state.startsWith(kMissingSince))
        return live == nullptr && tagClock <= state.sliced(kMissingSince.size()).toULongLong();
    // A node of 0.2.0 sends only the version while its cluster has feature level 1.
    return state == stateOf(live) || (live != nullptr && state == live->version.toString());
}

/// At the home of kNoKey, the database is not known. Then kNoKey stands for its prefix.
QByteArray KeyContext::keyOf(const QByteArray &name) const
{
    return (m_input ? m_prefix : m_key.chopped(nameOf(m_key).size()).toByteArray()) + name;
}

/// The node of the client has checked the only key.
Fault KeyContext::faultOf(const QByteArray &key, bool isWrite) const
{
    return m_faultOf ? (*m_faultOf)(key, isWrite) : Fault();
}

void KeyContext::selectDatabase(const QByteArray &prefix)
{
    if (m_input != nullptr) {
        m_prefix = prefix;
    } else if (prefix != keyOf({})) {
        m_missedKey = m_missedKey.value_or(core::kPagePrefix.toByteArray());
        fault = kCrossSlot;
    }
}

void KeyContext::select(const QByteArray &name)
{
    if (nameOf(m_key) == name && m_key != kNoKey)
        m_selected = &m_only;
    else
        selectStored(keyOf(name));
}

void KeyContext::selectStored(const QByteArray &key)
{
    if (key == m_key && m_key != kNoKey) {
        m_selected = &m_only;
        return;
    }
    using Need = core::TransactionInput::Need;
    const auto [at, isNew] = m_others.try_emplace(key);
    Held &held = *(m_selected = &at->second);
    if (m_input == nullptr) {
        m_missedKey = m_missedKey.value_or(key);
        fault = kCrossSlot;
        return;
    }
    m_touched.append(&held);
    if (isNew) {
        held = Held(m_input->live(key, needsValues ? Need::Value : Need::Head));
        held.lacksValue = !needsValues;
        held.key = &at->first;
    } else if (needsValues && std::exchange(held.lacksValue, false) && held.exists &&
               !held.hasNewValue) {
        held.value = Held(m_input->live(key)).value;
    }
}

const LookedUp &KeyContext::lookUp(const Args &args)
{
    static const LookedUp kNothing{.end = core::kPartitionCount};
    Lookup wanted{m_prefix, args};
    if (lookups != nullptr && lookups->contains(wanted))
        return lookups->at(wanted);
    if (m_input == nullptr)
        m_missedKey = m_missedKey.value_or(core::kPagePrefix.toByteArray());
    addWork(bytesOf(args));
    m_missedLookups.insert(std::move(wanted));
    if (m_input == nullptr || m_missedLookups.size() > kLookupsMax)
        fault = kCrossSlot;
    return kNothing;
}

void KeyContext::visitUsed(const QByteArray &start,
                           const std::function<void(const QByteArray &, bool)> &visit)
{
    const QByteArray prefix = m_prefix + start;
    for (auto at = m_others.lower_bound(prefix);
         at != m_others.end() && at->first.startsWith(prefix); ++at) {
        m_selected = &at->second;
        addWork(at->first.size());
        visit(at->first, at->second.existed);
    }
}

QRandomGenerator &KeyContext::random()
{
    if (seed && !m_random)
        m_random = std::make_unique<QRandomGenerator>(*seed);
    return seed ? *m_random : *QRandomGenerator::global();
}

bool KeyContext::expectString(Reply &reply) const
{
    if (m_selected->kind)
        reply.error(kWrongType);
    return !m_selected->kind;
}

void KeyContext::reserveIn(const std::shared_ptr<base::MemoryBudget> &memory)
{
    // Only one long run is under way at a time. It has a share of its own, because the requests
    // that fill the share of its client may be waiting for it.
    constexpr quint64 kLongRunToken = std::numeric_limits<quint64>::max();
    if (!isLongRun || !memory)
        return;
    m_budget = memory.get();
    m_memory.emplace(memory, kLongRunToken);
    budget.reserve = [this](qsizetype bytes) { return reserve(bytes); };
}

bool KeyContext::reserve(qsizetype bytes)
{
    // Each thread has so much without a reservation. A command that needs more is a long run.
    constexpr qsizetype kFreeBytes = qsizetype{2} << 20;
    // A script makes many small allocations, and the budget may ask the system each time.
    constexpr qsizetype kStepBytes = qsizetype{1} << 20;
    m_reservedBytes += bytes;
    if (m_reservedBytes <= kFreeBytes)
        return true;
    const qsizetype steps = (m_reservedBytes - kFreeBytes + kStepBytes - 1) / kStepBytes;
    if (isLongRun && (!m_memory || m_memory->reserve(steps * kStepBytes) || mayUseSpareMemory()))
        return true;
    reachLimit(Error::unchanged(Error::Kind::Unavailable,
                                "TRYAGAIN too little memory is free for this command"));
    return false;
}

void KeyContext::run(const Command &command, const Args &args, Reply &reply)
{
    // A quarter of a millisecond. Other connections must not wait for more.
    constexpr qsizetype kShortStepsMax = 20'000;
    const Held &first = *m_selected;
    const qsizetype before = first.value.size();
    const bool isLimited = !isLongRun && (before > core::kShortBytesMax || first.isRoot);
    m_steps.max = isLimited ? m_steps.taken + kShortStepsMax : text::CollectionText::Steps().max;
    // A word becomes a name that is looked up, and in a write also a new entry.
    const bool addsEntries = command.has(Command::Writes) && !command.has(Command::Script);
    const qsizetype outerBytes = m_reservedBytes - (m_paging ? m_paging->pages.changedBytes() : 0);
    m_reply = &reply;
    const QByteArray prefix = command.has(Command::Script) ? m_prefix : QByteArray();
    if (reserve(std::ssize(args) * kWordOverheadBytes * (addsEntries ? 4 : 2)))
        command.onKey(args, *this, reply);
    if (command.has(Command::Script)) // Its SELECT ends with it.
        m_prefix = prefix;
    m_reservedBytes = outerBytes + (m_paging ? m_paging->pages.changedBytes() : 0);
    m_grownBytes += std::max<qsizetype>(first.value.size() - before, 0);
    if (m_steps.areUsedUp())
        reachLimit("ERR the collection is too large for this thread");
    if (m_paging)
        endPaging();
    // The limit of a transaction counts only at its end. This keeps a run from growing far beyond.
    for (Held *const held : m_touched) {
        const qsizetype bytes = held->hasNewValue ? held->value.size() : 0;
        m_newBytes += bytes - std::exchange(held->countedBytes, bytes);
    }
    m_touched.clear();
    if (m_newBytes > base::limits::kBatchBytesMax)
        fault = Error::unchanged(Error::Kind::TransactionLimit,
                                 "ERR a transaction has at most 15 MiB of changes");
    else if (m_input != nullptr && !fault && m_input->isInVain())
        fault = "ERR this run does not count";
}

QByteArray &KeyContext::edit()
{
    m_selected->stored = nullptr;
    m_selected->kind.reset();
    m_selected->isRoot = false;
    m_selected->exists = m_selected->hasNewValue = true;
    return m_selected->value;
}

void KeyContext::expireAt(qint64 atMs)
{
    if (atMs <= m_wallMs)
        return remove();
    m_selected->expiresAtMs = atMs;
    m_selected->hasNewExpiry = true;
}

void KeyContext::persist()
{
    m_selected->hasNewExpiry |= std::exchange(m_selected->expiresAtMs, 0) != 0;
}

void KeyContext::remove()
{
    m_selected->exists = false;
    m_selected->value.clear();
    m_selected->kind.reset();
    m_selected->isRoot = false;
    m_selected->expiresAtMs = 0;
}

core::Change KeyContext::Held::change() const
{
    using Kind = core::Change::Kind;
    // WATCH must notice a key that these commands have created and deleted.
    if (!exists)
        return {existed || hasNewValue ? Kind::Delete : Kind::None};
    if (hasNewValue && stored)
        return {Kind::Value, stored->value, stored->contentType, expiresAtMs};
    if (hasNewValue && kind)
        return {Kind::Value, value, isRoot ? pages::rootTypeOf(*kind) : text::contentTypeOf(*kind),
                expiresAtMs};
    if (hasNewValue) {
        return {Kind::Value, value,
                text::isStoredAsJson(value) ? QByteArray()
                                            : QByteArrayLiteral("application/octet-stream"),
                expiresAtMs};
    }
    if (hasNewExpiry)
        return {.kind = Kind::Expiry, .expiresAtMs = expiresAtMs};
    return {};
}

std::map<QByteArray, core::Change> KeyContext::changes() const
{
    std::map<QByteArray, core::Change> all;
    for (const auto &[key, held] : m_others) {
        if (core::Change change = held.change(); change.kind != core::Change::Kind::None)
            all.emplace_hint(all.end(), key, std::move(change));
    }
    if (!m_paging)
        return all;
    std::set<core::TreeId> trees;
    for (const auto &[key, change] : all) {
        if (core::isRoot(change))
            trees.insert(core::RootHead::of(change.value).tree);
    }
    all.merge(m_paging->pages.changesOf(trees));
    return all;
}

} // namespace dynakv::redis
