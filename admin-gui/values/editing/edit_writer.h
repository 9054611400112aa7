// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/session.h"
#include "admin-gui/values/editing/key_writer.h"
#include "shared/client/redis_request.h"

#include <QPointer>

namespace dynakv::admin {

/// One run of writeEdit(). It deletes itself at the end.
class EditWriter final : public QObject
{
public:
    using Done = std::function<void(const EditOutcome &)>;

    EditWriter(Session &session, EditRequest request, Done done, QObject *parent)
        : QObject(parent)
        , m_session(session)
        , m_client(session.client())
        , m_request(std::move(request))
        , m_done(std::move(done))
        , m_patience(m_request.patienceMs)
        , m_value(m_request.edit.mine)
    {
        if (!m_request.edit.base.version.isEmpty())
            m_stored = m_request.edit.base;
    }

    void start()
    {
        if (m_request.edit.prefersMine || m_request.row)
            read();
        else
            write(m_request.edit.base.version);
    }

private:
    using Kind = EditOutcome::Kind;
    using Answer = client::Result<client::Receipt>;

    /// After so many merges that came too late, the node applies the edit.
    static constexpr int kLostRacesMax = 2;
    static constexpr int kPauseMs = 500;

    void write(const QByteArray &version);
    void handleAnswer(const QByteArray &version, const Answer &answer);
    void mergeAgain();
    void writeSoon(const QByteArray &version, const client::Failure &failure);
    void checkUnsure(const QByteArray &version, const client::Failure &failure);
    void read();
    void merge(const client::Value &stored);
    bool sendUpdate();
    void handleUpdate(const client::Failure &failure);
    void handleReplies(const client::RedisReplies &replies);
    // edit_writer_rows.cpp
    void takeCollection(const client::Result<client::Value> &found);
    void readRows();
    void readNeighbours(RowPlan plan, qint64 index);
    void sendRow(const RowPlan &plan, const QByteArray &version);
    void handleRowReplies(const RowPlan &plan, bool hadVersion,
                          const client::RedisReplies &replies);
    void loseRace();

    [[nodiscard]] bool mayRetry() const;
    void finishAs(const QByteArray &version);
    void finish(Kind kind, const QByteArray &why = {});

    Session &m_session;
    QPointer<client::RestClient> m_client;
    EditRequest m_request;
    Done m_done;
    QDeadlineTimer m_patience;
    std::optional<client::Value> m_stored; ///< The last value that is known to be stored.
    client::Value m_value;                 ///< That value with the edit.
    std::optional<RowChange> m_rowResult;  ///< See EditOutcome::row.
    bool m_isRenamed = false;              ///< Only the old name of the row is left to delete.
    int m_mergeCount = 0;
    bool m_mayUpdate = true;    ///< False if the node has refused an update.
    bool m_isUnsure = false;    ///< An attempt may have succeeded.
    bool m_isUnchecked = false; ///< The user has agreed to a write without a condition.
};

} // namespace dynakv::admin
