// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/answer.h"
#include "shared/client/watch.h"

#include <QCache>
#include <QElapsedTimer>
#include <QWidget>

class QLabel;
class QLineEdit;
class QPushButton;
class QTreeWidget;

namespace dynakv::admin {

class JsonEditor;
class Session;

/// Lists the changes under a prefix as they happen, the newest first, each with its difference.
/// Nodes keep no history, so the page remembers the values that it has seen.
class ChangesPage final : public QWidget
{
    Q_OBJECT
public:
    ChangesPage(Session &session, QWidget *parent);

protected:
    void showEvent(QShowEvent *event) override;

private:
    void stop();
    void follow();
    void add(const client::Event &event);
    void loadValues(client::ListQuery query, int pagesLeft);
    bool isRepeated(const QByteArray &name, const QByteArray &key, const QByteArray &version);
    void showRows();
    void showDifference();

    Session &m_session;
    QLineEdit *m_prefix;
    QLineEdit *m_filter;
    QPushButton *m_pause;
    QTreeWidget *m_list;
    JsonEditor *m_difference;
    QLabel *m_state;
    std::unique_ptr<QObject> m_source; ///< The context of the first request, and then the watch.
    qint64 m_sinceMs = 0;     ///< When the page began to follow, by the clock of the cluster.
    QElapsedTimer m_followed; ///< Runs since then.
    base::Endpoint m_firstNode;
    /// The watch has started again, so it may repeat the changes of the last minutes.
    bool m_hasMoved = false;
    QCache<QByteArray, bool> m_seen{8 << 20};      ///< The latest events.
    QCache<QByteArray, QString> m_values{8 << 20}; ///< The cost is the number of characters.
    QList<QStringList> m_waiting;                  ///< Rows that are not shown yet.
};

} // namespace dynakv::admin
