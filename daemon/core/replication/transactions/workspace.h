// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/draft.h"
#include "daemon/core/data/record_source.h"

#include <span>

namespace dynakv::core {

/// What an attempt knows of its keys, and the runs of its transactions on that (rules 3 and 4). A
/// key that it does not know is guessed from this node's table.
///
/// Thread: any, but one at a time.
class Workspace
{
public:
    enum class Hold : quint8 {
        None,
        Held,
        Unusable, ///< This attempt never asks for it again.
    };
    struct Key
    {
        std::optional<Record> record = {};
        qsizetype valueBytes = 0; ///< The record can lack its value.
        bool isKnown = false;     ///< Otherwise the fields above mean nothing yet.
        bool isRead = false;      ///< They come from the members, and not from this node's table.
        bool isWanted = false;    ///< A run has lacked its value.
        Hold hold = Hold::None;
        bool mayHaveLock = false;  ///< It needs a release or a finish.
        bool isUnfinished = false; ///< Its change has committed, and it may still lack it.
        Version lockVersion = {};  ///< The version of its locked record.
        int check = 0;             ///< The number of the last check that it has passed.
        int unsureCheck = 0;       ///< The number of the last one that a purge has made unsure.
        quint64 mark = 0;          ///< See newMark().
        quint64 valueMark = 0;     ///< The last run that has read its value.
    };
    using Keys = std::map<QByteArray, Key>;
    using Place = Keys::iterator;
    /// A page that this node's table has lacked.
    struct Page
    {
        quint64 generation = 0; ///< The one that a run has wanted.
        bool isRead = false;    ///< A majority was asked since then.
        QByteArray value = {};
    };

    /// A transaction, and its last run.
    struct Run
    {
        const TransactionRequest *request = nullptr;
        qsizetype ownBytes = 0; ///< What its reservation holds besides its reads.

        TransactionResult result = {};
        std::vector<Place> used = {}; ///< The keys that it has read or changed.
        qsizetype commitBytes = 0;    ///< The size of its changes in a Commit.
        qsizetype addedBytes = 0;     ///< The same, less the earlier changes that they replace.
        qsizetype newPageBytes = 0;   ///< The size of the pages that are no part of the Commit.
        qsizetype readBytes = 0;
        qsizetype growthBytes = 0; ///< By how much it makes keys and values larger.
        /// The same as clients see it: a root has the size of its entries, and its pages have none.
        qsizetype shownGrowthBytes = 0;
        bool takesOut = false;     ///< It deletes a value, or makes one smaller.
        bool isIncomplete = false; ///< It needs records that only other members have.
        bool hasUnfitPage = false; ///< Its root has changed since, or the page is lost.
        bool lacksMemory = false;
    };

    /// \a table must outlive this object. \a hasAllKeys: it has each key that exists.
    Workspace(const RecordSource &table, bool hasAllKeys)
        : m_table(table)
        , m_hasAllKeys(hasAllKeys)
    {
    }

    Place placeOf(const QByteArray &key) { return keys.try_emplace(key).first; }
    /// Returns a number that no Key::mark has yet, so that a walk can tell which keys it has met.
    quint64 newMark() { return ++m_lastMark; }
    /// Takes the \a record that the members have for a key. Its value has \a valueBytes, and may be
    /// left out. Returns whether the runs have seen another state, and discards them then.
    bool learn(Place place, std::optional<Record> record, qsizetype valueBytes);

    /// Returns how many of the first transactions have a run that still holds.
    [[nodiscard]] std::size_t runCount() const { return m_runCount; }
    void discardRuns() { m_runCount = 0; }
    /// Runs the transactions that have no run, for as long as there is time.
    void run(std::span<Run *const> runs, const std::function<bool()> &hasTime);
    [[nodiscard]] const Draft &draft() const { return m_draft; }

    Keys keys = {};
    std::map<QByteArray, Page> pages = {};
    qint64 wallMs = 0; ///< These four are for TransactionInput.
    Effort effort = Effort::Light;
    quint64 purgeLimit = 0;
    quint64 nonce = 0;

private:
    void runNext(Run &run);
    Place use(const QByteArray &name, Run &run);
    bool readValue(Place place, Run &run);
    QByteArray readPage(const QByteArray &key, quint64 generation, qsizetype bytes, Run &run);
    [[nodiscard]] qsizetype storedBytesOf(const QByteArray &page) const;
    void takeChanges(Run &run);

    const RecordSource &m_table;
    bool m_hasAllKeys;
    bool m_hasGuessedBadly = false; ///< A key that this node lacks has existed.
    Draft m_draft;
    std::size_t m_runCount = 0;
    quint64 m_lastMark = 0;
    std::size_t m_blindCount = 0; ///< The records and values that the current run could not get.
    std::size_t m_missedPages = 0; ///< The same for pages.
};

} // namespace dynakv::core
