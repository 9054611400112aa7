// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/keys/atomic_batch.h"

#include "daemon/pages/parts.h"
#include "daemon/updates/functions.h"

namespace dynakv::rest {

core::TransactionResult AtomicBatch::operator()(const core::TransactionInput &input) const
{
    using Kind = core::Change::Kind;
    using Status = core::WriteOutcome::Status;
    core::TransactionResult result;
    using Need = core::TransactionInput::Need;
    Run run;
    // What earlier lines have written. No client knows its version, which is zero here.
    std::map<QByteArray, core::Record> written;
    const auto liveOf = [&](const QByteArray &key, Need need) {
        const auto own = written.find(key);
        return own == written.end()               ? input.live(key, need)
               : own->second.isLive(input.wallMs) ? &own->second
                                                  : nullptr;
    };
    qsizetype readBytes = 0;
    for (std::size_t i = 0; i <= writes.size(); ++i) {
        for (auto [get, end] = gets.equal_range(i); get != end; ++get) {
            const core::Record *const live = liveOf(get->second, Need::Value);
            const qint64 bytes = live ? core::shownBytesOf(*live) : 0;
            if (live && (bytes <= valueBytesMax || !core::isRoot(*live)))
                readBytes += bytes * (live->contentType.isEmpty() ? 1 : 6);
            if (readBytes > kReadBytesMax)
                return {.reply = Run{.isTooLarge = true}};
            const core::Record *const stored = input.live(get->second);
            if (stored == nullptr || !run.found.try_emplace(get->second, *stored).second ||
                !core::isRoot(*stored) || core::shownBytesOf(*stored) > valueBytesMax)
                continue;
            if (input.effort < core::Effort::Long)
                return {.needsMoreEffort = true};
            pages::PageSet pages(input);
            run.found[get->second] = pages::wholeOf(*stored, pages).value_or(*stored);
        }
        if (i == writes.size())
            break;
        core::WriteRequest write = writes[i];
        write.effort = input.effort;
        const core::Record *const live =
            liveOf(write.key, write.function.isEmpty() ? Need::Head : Need::Value);
        const auto tag = live ? std::optional(tagOf(*live)) : std::nullopt;
        core::WriteOutcome &outcome =
            run.outcomes.emplace_back(core::WriteOutcome{.existed = live != nullptr});
        if (isCheck[i] || !write.condition.holds(tag)) {
            outcome.tag = written.contains(write.key) ? std::nullopt : tag;
            if (write.condition.holds(tag))
                continue;
            outcome.status = Status::ConditionFailed;
            return {.reply = std::move(run)};
        }
        core::Change change =
            write.function.isEmpty()
                ? replacementBy(write, input.wallMs)
                : updates::functions().at(write.function)(write, live, input.wallMs, 0);
        if (change.kind == Kind::TooLong)
            return {.needsMoreEffort = true};
        // The result of a merge is in the response too.
        if (readBytes +=
            change.kind == Kind::Value && write.function == "merge" ? change.value.size() : 0;
            readBytes > kReadBytesMax)
            return {.reply = Run{.isTooLarge = true}};
        outcome.reply = std::exchange(change.reply, {});
        if (change.kind == Kind::Rejected) {
            outcome.status = Status::Rejected;
            outcome.detail = change.detail;
            return {.reply = std::move(run)};
        }
        if (change.kind != Kind::Value && change.kind != Kind::Delete) {
            outcome.tag = written.contains(write.key) ? std::nullopt : tag;
            continue;
        }
        // The transactions after this one would see a value that has expired already.
        if (write.expiresAtMs != 0 && write.expiresAtMs <= input.wallMs)
            change = {Kind::Delete};
        written[write.key] = {write.key,
                              change.kind == Kind::Value ? core::RecordKind::Value
                                                         : core::RecordKind::Tombstone,
                              {},
                              change.expiresAtMs,
                              change.contentType,
                              {},
                              change.value};
        if (change.kind == Kind::Value || live != nullptr)
            result.changes[write.key] = std::move(change);
    }
    result.reply = std::move(run);
    return result;
}

} // namespace dynakv::rest
