// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/result.h"
#include "shared/client/watch.h"

#include <QCache>
#include <QElapsedTimer>
#include <QWidget>

#include <optional>

class QLabel;
class QLineEdit;
class QPushButton;
class QTreeWidget;

namespace dynakv::admin {

class ValueEditor;
class Session;

/// Lists the changes under a prefix as they happen, the newest first, each with its difference.
/// Repeated writes of a key share a row, which shows the last of them.
/// Most keys have no history, so the page remembers the values that it has seen.
class ChangesPage final : public QWidget
{
    Q_OBJECT
public:
    ChangesPage(Session &session, QWidget *parent);

    /// The value of a key at one time.
    struct State
    {
        QString text = {}; ///< The value that the difference shows. Empty: it had none.
        std::optional<client::Value> value = {}; ///< Set if it can be restored.
    };
    struct Change
    {
        QStringList cells = {};
        QByteArray key = {};
        State before = {};
        State after = {};
        qint64 writes = 0; ///< The writes in a row that this one stands for. 0: it is no write.
    };

Q_SIGNALS:
    /// The user wants to open \a key.
    void keyRequested(const QByteArray &key);
    void restoreRequested(const QByteArray &key, const dynakv::client::Value &value);

protected:
    void showEvent(QShowEvent *event) override;

private:
    void stop();
    void follow();
    void add(const client::Event &event);
    void loadValues(client::ListQuery query, int pagesLeft);
    bool isRepeated(const QByteArray &name, const QByteArray &key, const QByteArray &version);
    void showRows();
    void addRow(Change change);
    void showDifference();
    [[nodiscard]] Change currentChange() const;

    Session &m_session;
    QLineEdit *m_prefix;
    QLineEdit *m_filter;
    QPushButton *m_pause;
    QTreeWidget *m_list;
    ValueEditor *m_difference;
    QLabel *m_state;
    QPushButton *m_open;
    QPushButton *m_restoreBefore;
    QPushButton *m_restore;
    std::unique_ptr<QObject> m_source; ///< The context of the first request, and then the watch.
    qint64 m_sinceMs = 0;     ///< When the page began to follow, by the clock of the cluster.
    QElapsedTimer m_followed; ///< Runs since then.
    base::Endpoint m_firstNode;
    /// The watch has started again, so it may repeat the changes of the last minutes.
    bool m_hasMoved = false;
    QCache<QByteArray, bool> m_seen{8 << 20};    ///< The latest events.
    QCache<QByteArray, State> m_values{8 << 20}; ///< The cost is the number of characters.
    QList<Change> m_waiting;                     ///< Rows that are not shown yet.
};

} // namespace dynakv::admin
