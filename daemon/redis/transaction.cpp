// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/transaction.h"

#include "daemon/redis/key_space.h"

#include <algorithm>

namespace dynakv::redis {

core::TransactionResult TransactionProgram::operator()(const core::TransactionInput &input) const
{
    const bool isWatchedSame = std::ranges::all_of(watched, [&input](const auto &each) {
        const auto &record = input.records.at(each.first);
        return KeyContext::isIn(each.second, input.live(each.first),
                                std::max(record ? tagOf(*record).clock : 0, input.purgeLimit));
    });
    KeyContext keyContext(input, prefix, faultOf, program.valueBytesMax);
    keyContext.reserveIn(memory);
    for (const auto &[key, state] : watched)
        keyContext.selectStored(key); // The next run needs them too.
    QByteArray replies = runProgram(program, keyContext, isWatchedSame);
    if (keyContext.hasMissedKey())
        return {.neededKeys = keyContext.neededKeys()};
    // A key that no command selects stands for the program as a whole.
    const bool isTooLarge = replies.size() > base::limits::kValueBytesMax;
    const core::Change whole = changeOf(program, keyContext, std::move(replies));
    if (whole.kind == core::Change::Kind::TooLong)
        return {.needsMoreEffort = true};
    if (whole.kind == core::Change::Kind::Rejected)
        return {.reply = Run{Replies::ofRejection(whole.reply)}};
    core::TransactionResult result;
    if (keyContext.fault.isEmpty() && !isTooLarge)
        result.changes = keyContext.changes();
    result.reply = Run{{whole.reply}, result.changes.empty() ? input : core::TransactionInput()};
    return result;
}

QByteArray keyFaultOf(const QByteArray &key, bool isWrite, const security::Rights &rights,
                      const core::HistoryRules &history)
{
    namespace limits = base::limits;
    if (key.size() > limits::kHistoryKeyBytesMax) {
        const qsizetype bytesMax =
            core::keepOf(history, key) > 0 ? limits::kHistoryKeyBytesMax : limits::kKeyBytesMax;
        if (key.size() > bytesMax)
            return "ERR this key can have at most " +
                   QByteArray::number(bytesMax - key.size() + nameOf(key).size()) + " bytes";
    }
    return (isWrite ? rights.mayWrite(key) : rights.mayRead(key)) ? QByteArray()
                                                                  : noPermission(key, isWrite);
}

QByteArray noPermission(const QByteArray &prefix, bool isWrite)
{
    return "NOPERM this user has no permissions to access one of the keys used as arguments: the "
           "token must allow " +
           QByteArray(isWrite ? "changing" : "reading") + " the prefix " + prefix.left(128);
}

} // namespace dynakv::redis
