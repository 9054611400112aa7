// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/models/key_rows.h"

#include <QProgressDialog>

#include <deque>
#include <memory>

namespace dynakv::admin {

class Session;

/// Does something with each of many keys, one after the other, and shows how far it is. Stops at
/// the first error, or when the user stops it. Deletes itself.
class KeyJob final : public QProgressDialog
{
    Q_OBJECT
public:
    /// Ends a step or a call of the source. The error is empty after success.
    using Next = std::function<void(const QByteArray &error)>;
    using Items = std::deque<client::ListedValue>;
    /// Adds items and then calls Next. Returns false instead if there are no more.
    using Source = std::function<bool(Items &, const Next &)>;
    using Step = std::function<void(const client::ListedValue &, const Next &)>;
    /// Gets the number of finished steps, and whether those were all.
    using Done = std::function<void(qint64 count, bool isComplete)>;

    /// \a ifStopped is for a job that leaves nothing behind if it stops. It tells the user so.
    KeyJob(QWidget *parent, const QString &title, Source source, Step step, Done done,
           QString ifStopped = {});
    /// Lets the progress name the number of keys in \a ranges as the total.
    void expect(const std::vector<KeyRange> &ranges);

    /// Returns a source that reads the current values of \a ranges.
    /// With a \a coverage, it reads them from a majority, and notes there where that was missing.
    static Source valuesOf(Session &session, std::vector<KeyRange> ranges,
                           std::shared_ptr<transfer::Coverage> coverage = {});

private:
    void proceed(const QByteArray &error);

    Source m_source;
    Step m_step;
    Done m_done;
    QString m_ifStopped;
    Items m_items;
    qint64 m_count = 0;
    qint64 m_total = 0;
    bool m_isTotalEstimated = false;
};

} // namespace dynakv::admin
