// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/update.h"
#include "daemon/redis/publication.h"
#include "daemon/redis/refusals.h"
#include "daemon/redis/resp.h"
#include "daemon/redis/script_budget.h"
#include "shared/text/collection_text.h"

namespace dynakv::redis {

struct Command;
using text::Collection;
using text::CollectionText;

/// One key while commands run on it. It has no effect outside itself.
///
/// A string is stored as JSON if it is valid JSON, no string, and has no outer white space. All
/// others are stored as raw bytes. So REST can read counters and objects, and no byte changes.
class KeyContext
{
public:
    /// \a key and \a live must outlive this object. \a live is null if the key has no value.
    KeyContext(QByteArrayView key, const core::Record *live, qint64 wallMs, qsizetype valueBytesMax,
               core::Effort effort = core::Effort::Short);

    /// Returns a text that is different after each change of a key.
    static QByteArray stateOf(const core::Record *live);
    /// Returns the state of a key that has no value, and no write or deletion after \a tagClock.
    static QByteArray missingSince(quint64 tagClock);

    /// Whether \a name is how clients call this key.
    [[nodiscard]] bool isNamed(QByteArrayView name) const;
    /// Whether the key had \a state before the commands. For \a tagClock, see core::UpdateFunction.
    [[nodiscard]] bool beganIn(const QByteArray &state, quint64 tagClock) const;
    [[nodiscard]] qint64 wallMs() const { return m_wallMs; }
    [[nodiscard]] qsizetype valueBytesMax() const { return m_valueBytesMax; }

    [[nodiscard]] bool exists() const { return m_exists; }
    /// Nothing for a string, and if the key does not exist.
    [[nodiscard]] std::optional<Collection::Kind> kind() const { return m_kind; }
    /// Returns false if the key has a collection, and then writes WRONGTYPE to \a reply.
    [[nodiscard]] bool expectString(Reply &reply) const;
    /// The string, or the text of a collection. Empty if the key does not exist.
    [[nodiscard]] const QByteArray &value() const { return m_value; }
    /// Unix ms. 0: never.
    [[nodiscard]] qint64 expiresAtMs() const { return m_expiresAtMs; }

    /// Returns the collection, which is empty if the key does not exist. Returns nothing if the key
    /// has another kind, and then writes WRONGTYPE to \a reply. It is valid until the key changes.
    [[nodiscard]] std::optional<CollectionText> collection(Collection::Kind kind, Reply &reply);
    /// A measure for the work of the commands on a collection, comparable to bytes.
    [[nodiscard]] qsizetype collectionWork() const { return m_collectionWork + m_steps.taken / 4; }
    void addWork(qsizetype bytes) { m_collectionWork += bytes; }

    /// Creates the key if needed, and returns its string for a change. The expiry stays.
    QByteArray &edit();
    /// Applies \a edit to \a collection, the result of collection(). Without entries, the key is
    /// deleted. If the result would be too large, nothing is changed: then this function writes an
    /// error to \a reply, and returns false.
    bool editCollection(const CollectionText &collection, CollectionText::Edit edit, Reply &reply);
    /// A time that has passed deletes the key. The key must exist.
    void expireAt(qint64 atMs);
    void persist();
    void remove();

    /// Runs \a command. If it walks far through a large collection, it needs the highest effort.
    void run(const Command &command, const Args &args, Reply &reply);

    /// Returns what the commands have done, without a reply.
    [[nodiscard]] core::Change change() const;

    /// Sets the fault \a error. With less than the highest effort, the commands have to run again.
    void reachLimit(const QByteArray &error)
    {
        fault = error;
        needsMoreEffort = !isLongRun;
    }

    const bool isLongRun;
    bool needsMoreEffort = false;
    /// If this error is set, it is the only reply, and nothing is changed.
    QByteArray fault = {};
    QByteArray channelGrant = {}; ///< See Program.
    std::vector<Publication> published = {};
    qsizetype publishedBytes = 0;
    ScriptBudget budget;            ///< All scripts that run in this context share this budget.
    CallRefusals callRefusals = {}; ///< Scripts add the reply of each command that they call.

private:
    QByteArrayView m_key;
    const core::Record *m_live;
    qint64 m_wallMs;
    qsizetype m_valueBytesMax;
    bool m_exists = false;
    QByteArray m_value = {};
    qint64 m_expiresAtMs = 0;
    std::optional<Collection::Kind> m_kind = {};
    qsizetype m_collectionWork = 0;
    CollectionText::Steps m_steps = {};
    bool m_hasNewValue = false;
    bool m_hasNewExpiry = false;
};

} // namespace dynakv::redis
