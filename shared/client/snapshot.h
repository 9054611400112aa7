// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/api.h"
#include "shared/client/rest_client.h"

#include <QPointer>

namespace dynakv::client {

/// Holds a snapshot of a prefix at the nodes. All listings that name it in ListQuery::snapshot show
/// one moment, at any node. Such a listing fails with FailureKind::NoSnapshot if the snapshot has
/// ended, for example with a node. Then the reader has to begin again, as readSnapshot() does.
///
/// Thread: that of the client.
class Snapshot final : public QObject
{
public:
    Snapshot(RestClient &client, QByteArray prefix, QObject *parent = nullptr);
    /// Releases the snapshot, without waiting for that.
    ~Snapshot() override;

    /// Releases an earlier snapshot and opens a new one. It succeeds without an id where the reader
    /// is to go on without: the cluster cannot make snapshots, or the client's SafetyPolicy waives
    /// a missing majority. \a done does not run if \a context or this object is deleted first.
    void open(QObject *context, Callback<OpenedSnapshot> done);
    /// Takes over the snapshot \a id, which an earlier process has opened.
    void adopt(const QByteArray &id) { m_id = id; }
    /// Leaves the snapshot open for a later process. The nodes end it when it is idle.
    void leaveOpen() { m_id.clear(); }
    /// Releases the snapshot, so that the nodes keep no old values for it. \a then runs when the
    /// process may end: at once if there is no snapshot, and otherwise within a second.
    void release(std::function<void()> then = [] {});

    /// Returns whether a reader that has met \a failure should call open() again. That is true only
    /// a few times.
    [[nodiscard]] bool beginsAgainAfter(const Failure &failure);

private:
    [[nodiscard]] Result<OpenedSnapshot> judged(Result<OpenedSnapshot> opened) const;

    const QPointer<RestClient> m_client;
    const QByteArray m_prefix;
    QByteArray m_id = {};
    int m_endings = 0;
};

/// Says why a cluster has made no snapshot, as a clause. \a reason is OpenedSnapshot::reason.
QByteArray whyNoSnapshot(const QByteArray &reason);

/// Lists keys from the snapshot with the id in the first argument, which is empty if there is none.
/// Passes the result to the second one. It can be called several times.
template <typename T>
using Reading = std::function<void(const QByteArray &, const Callback<T> &)>;

namespace detail {

template <typename T>
void readWith(Snapshot *snapshot, const Reading<T> &read, const Callback<T> &done)
{
    const auto end = [snapshot, done](const Result<T> &result) {
        snapshot->release([snapshot, done, result] {
            snapshot->deleteLater();
            done(result);
        });
    };
    snapshot->open(snapshot, [=](const Result<OpenedSnapshot> &opened) {
        if (!opened.ok())
            return end({.failure = opened.failure, .node = opened.node});
        read(opened.value->id, [=](const Result<T> &result) {
            if (!result.ok() && snapshot->beginsAgainAfter(result.failure))
                readWith(snapshot, read, done);
            else
                end(result);
        });
    });
}

} // namespace detail

/// Opens a snapshot of \a prefix, lets \a read use it, and releases it. If it ends early, all that
/// begins again. Neither \a read nor its callback may outlive \a context.
template <typename T>
void readSnapshot(RestClient &client, const QByteArray &prefix, QObject *context,
                  const Reading<T> &read, const Callback<T> &done)
{
    detail::readWith(new Snapshot(client, prefix, context), read, done);
}

} // namespace dynakv::client
