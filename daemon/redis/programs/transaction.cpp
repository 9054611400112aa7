// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/programs/transaction.h"

#include "daemon/core/data/draft.h"
#include "daemon/redis/protocol/commands.h"
#include "daemon/redis/protocol/key_space.h"

#include <algorithm>

namespace dynakv::redis {

core::TransactionResult TransactionProgram::operator()(const core::TransactionInput &input) const
{
    using Need = core::TransactionInput::Need;
    core::TransactionResult result;
    Run run;
    const core::TransactionInput::Find stored = [&](const QByteArray &key, Need need) {
        const core::Record *const record = input.find(key, need);
        if (notesReads && record != nullptr && record->kind == core::RecordKind::Value)
            run.read[key].emplace(*record).value = {};
        else if (notesReads)
            run.read[key].reset();
        return record;
    };
    core::Draft draft;
    const auto find = [&](const QByteArray &key, Need need) {
        return draft.find(key, need, stored);
    };
    const auto page = [&](const QByteArray &key, quint64 generation, qsizetype bytes) {
        const QByteArray changed = draft.page(key, generation);
        return changed.isNull() ? input.page(key, generation, bytes) : changed;
    };
    const core::TransactionInput seen{std::cref(find),  input.isInVain,  input.wallMs, input.effort,
                                      input.purgeLimit, std::cref(page), input.nonce};
    const auto isSame = [&seen](const auto &each) {
        const core::Record *const record = seen.find(each.first, Need::Head);
        return KeyContext::isIn(each.second, seen.live(each.first, Need::Head),
                                std::max(record ? tagOf(*record).clock : 0, seen.purgeLimit));
    };
    constexpr qsizetype kSharedPageBytesMax = qsizetype{2} << 20;
    qsizetype replyBytes = 0;
    qsizetype pageBytes = 0;
    run.steps.reserve(steps.size());
    for (const auto &[program, prefix, watched, lookups] : steps) {
        KeyContext keyContext(seen, prefix, faultOf, program.valueBytesMax);
        keyContext.reserveIn(memory);
        keyContext.history = &history;
        keyContext.lookups = lookups.get();
        keyContext.seed = seed + static_cast<quint32>(run.steps.size());
        QByteArray replies = runProgram(program, keyContext, std::ranges::all_of(watched, isSame));
        const bool isTooLarge = replies.size() > base::limits::kValueBytesMax;
        if (isTooLarge)
            replies = onlyError(kReplyTooLarge, keyContext.notes);
        replyBytes += replies.size();
        const std::set<Lookup> &missed = keyContext.missedLookups();
        const bool needsMoreEffort = keyContext.needsMoreEffort ||
                                     (keyContext.needsSlowRun && input.effort < core::Effort::Slow);
        if (!run.steps.empty() &&
            (needsMoreEffort || !missed.empty() || replyBytes > replyBytesMax))
            break;
        if (!missed.empty())
            return {.reply = Run{.missedLookups = {missed.begin(), missed.end()}}};
        if (needsMoreEffort)
            return {.needsMoreEffort = true};
        if (run.steps.empty() && replies.size() > program.replyBytesMax)
            return {.reply = Run{.neededBytes = replies.size()}};
        if (!keyContext.fault && !isTooLarge && steps.size() == 1) {
            result.changes = keyContext.changes();
        } else if (!keyContext.fault && !isTooLarge) {
            for (const auto &[key, change] : keyContext.changes()) {
                const bool isNewPage = core::isPageKey(key) && !draft.entries().contains(key);
                pageBytes += isNewPage ? change.value.size() : 0;
                draft.add(key, change, run.steps.size());
            }
        }
        run.steps.push_back({std::move(replies), std::move(keyContext.notes),
                             keyContext.hasUsedMoreThan(program.key)});
        // Each script has a budget of its own, so a long one must not be followed by more.
        if (input.isInVain() || pageBytes > kSharedPageBytesMax ||
            (input.effort > core::Effort::Short && program.effort > core::Effort::Light))
            break;
    }
    for (const auto &[key, entry] : draft.entries())
        result.changes.emplace_hint(result.changes.end(), key, entry.change);
    result.reply = std::move(run);
    return result;
}

Fault keyFaultOf(const QByteArray &key, bool isWrite, const security::Rights &rights,
                 const core::HistoryRules &history)
{
    namespace limits = base::limits;
    if (key.size() > limits::kHistoryKeyBytesMax) {
        const qsizetype bytesMax =
            core::keepOf(history, key) > 0 ? limits::kHistoryKeyBytesMax : limits::kKeyBytesMax;
        if (key.size() > bytesMax)
            return Error(Error::Kind::KeySize,
                         "ERR this key can have at most " +
                             QByteArray::number(bytesMax - key.size() + nameOf(key).size()) +
                             " bytes");
    }
    return (isWrite ? rights.mayWrite(key) : rights.mayRead(key)) ? Fault()
                                                                  : noPermission(key, isWrite);
}

Error noPermission(const QByteArray &prefix, bool isWrite)
{
    return Error(isWrite ? Error::Kind::MayNotWrite : Error::Kind::MayNotRead,
                 "NOPERM this user has no permissions to access one of the keys used as arguments: "
                 "the token must allow " +
                     QByteArray(isWrite ? "changing" : "reading") + " the prefix " +
                     prefix.left(128));
}

} // namespace dynakv::redis
