// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record_source.h"
#include "daemon/core/data/update.h"
#include "daemon/redis/channels/publication.h"
#include "daemon/redis/protocol/resp.h"
#include "shared/base/limits.h"

namespace dynakv::redis {

class Audience;
class KeyContext;
struct Command;

/// Commands that run on one key, one after the other. As an update, a program runs at the home of
/// the key. If it only reads, it runs on the node that the client has asked.
///
/// A program ends early when it has handled core::kGroupBytesMax bytes. Then it has fewer replies
/// than commands, and the others have not run. A transaction runs completely, and has one reply.
/// A program that uses another key changes nothing and names it, see TransactionProgram. So does a
/// slow script with its own key, because only a transaction may take seconds. A page counts as
/// another key.
struct Program
{
    QByteArray key = {};
    QByteArray commands = {}; ///< The commands in the form that a client sends.
    bool isResp3 = false;
    qsizetype valueBytesMax = 0;
    bool isTransaction = false;
    QByteArray watched =
        {}; ///< A transaction runs only in this state, see KeyContext::isIn(). Empty: in any.
    core::Effort effort = core::Effort::Light;
    /// The memory that is reserved for the replies. If they need more, the update is rejected, and
    /// its reply is the least size that they need, in decimal digits.
    qsizetype replyBytesMax = base::limits::kValueBytesMax;
    /// What a script or a transaction may publish, see channelGrantOf(). Empty: nothing.
    QByteArray channelGrant = {};
    /// That of the node on which it runs. Null: its messages have no receivers.
    const Audience *audience = nullptr;
    qsizetype pageBytes = 0; ///< These two are those of pages::Shape.
    bool hasHistory = false;
    /// The words of an EVAL, in place of the commands. So its source is not copied for each call.
    Args script = {};

    /// Returns the size of its commands, without the source of `script`.
    [[nodiscard]] qsizetype inputBytes() const
    {
        return script.empty() ? commands.size() : bytesOf(script) - script[1].size();
    }
};

/// The result of a program.
struct Replies
{
    QByteArray replies = {};   ///< See splitReplies().
    qsizetype neededBytes = 0; ///< If not 0, nothing has run. See Program::replyBytesMax.
    std::vector<QByteArray> otherKeys = {}; ///< If there are any, nothing has run without them.
    ErrorNotes notes = {};

    /// Reads the reply of an update that runAsUpdate() has rejected.
    static Replies ofRejection(const QByteArray &reply);
};

/// The name of runAsUpdate() among the core::UpdateFunctions.
inline constexpr char kUpdateFunction[] = "redis";

core::WriteRequest toUpdate(const Program &program);
/// Returns what the command \a args does, for which the old value does not matter. The commands
/// of \a program do not count.
core::Change runPlainWrite(const Program &program, const Args &args, qint64 wallMs);
/// Runs what toUpdate() has made. See core::UpdateFunction.
core::Change runAsUpdate(const core::WriteRequest &write, const core::Record *live, qint64 wallMs,
                         quint64 tagClock = 0,
                         const std::shared_ptr<base::MemoryBudget> &memory = {},
                         const Audience *audience = nullptr);
/// Returns runAsUpdate() for a node with \a memory. See KeyContext::reserveIn().
core::UpdateFunction updateFunction(std::shared_ptr<base::MemoryBudget> memory,
                                    std::shared_ptr<const Audience> audience = {});
/// Returns the replies of \a program, in the form of WriteOutcome::reply. Discards its changes.
/// Returns nothing if the program is too long for the thread of a connection. It takes the
/// pages of \a live from \a table, if they fit.
std::optional<Replies> runAsRead(const Program &program, const core::Record *live, qint64 wallMs,
                                 quint64 tagClock, const core::RecordSource *table = nullptr);
/// Runs \a program in \a keyContext, and returns its replies. \a isWatchedSame: otherwise a
/// transaction only answers with null.
QByteArray runProgram(const Program &program, KeyContext &keyContext, bool isWatchedSame);
/// Returns what \a program does to the only key of \a keyContext, with its \a replies.
core::Change changeOf(const Program &program, KeyContext &keyContext, QByteArray replies);
/// Returns the replies of a program that has only this \a error, and corrects their \a notes.
QByteArray onlyError(const Error &error, ErrorNotes &notes);
/// Returns the single replies. Empty if \a replies has another form.
std::vector<QByteArrayView> splitReplies(QByteArrayView replies);
/// Removes what the program has published from the result of splitReplies(), and returns it. The
/// node of the client sends that on, because a home can run a program several times.
std::vector<Publication> takePublications(std::vector<QByteArrayView> &replies);

/// Selects each key of a command, and then the first one. Returns an error if the client may not
/// use one of them.
Fault selectKeys(const Command &command, const Args &args, KeyContext &keyContext);
/// Runs a command of a program or a script. Checks its name, its words and its keys.
void runCommand(const Args &args, KeyContext &keyContext, Reply &reply);

} // namespace dynakv::redis
