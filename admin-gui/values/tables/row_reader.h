// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/rows.h"

#include <QObject>
#include <QPointer>
#include <QTimer>

namespace dynakv::admin {

class CollectionTable;
class KeyDocument;

/// Reads the rows that a table of a paged collection wants, one request at a time. A search goes on
/// to the end of the collection, and is repeated only after the user's own change.
class RowReader final : public QObject
{
    Q_OBJECT

public:
    /// Borrows the document and the table.
    RowReader(KeyDocument &document, CollectionTable &table, QObject *parent);

    /// Reads the rows again, also those of a search.
    void restart() { want(false); }

Q_SIGNALS:
    void loaded();
    /// \a text is for the status bar.
    void failed(const QString &text);

private:
    void want(bool isOutdated);
    void read();
    void readGroups();
    void search(const QString &text, const client::Rows &soFar);
    void send(const client::Request &request, std::function<void(const client::Rows &)> take);

    KeyDocument &m_document;
    CollectionTable &m_table;
    QTimer m_timer;
    QPointer<QObject> m_request; ///< The context of the request that is under way.
    qint64 m_margin = 0;         ///< The rows that it reads before those in sight.
    bool m_wantsRows = false;
    bool m_wantsLength = false;
};

} // namespace dynakv::admin
