// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/activity.h"
#include "shared/client/event_reader.h"

#include <QTimer>
#include <QWidget>

#include <memory>

class QLabel;
class QLineEdit;
class QPushButton;
class QTreeWidget;

namespace dynakv::admin {

class RowInspector;
class Session;

/// Shows the messages of some channels as they come, the newest first, and publishes others. It
/// goes on listening while another page is shown.
class ChannelsPanel final : public QWidget
{
    Q_OBJECT
public:
    ChannelsPanel(Session &session, QWidget *parent);

private:
    struct Heard
    {
        qint64 atMs = 0;
        client::ChannelMessage message = {};
    };

    void listen();
    void take(const client::Event &event);
    void showMessages();
    void inspect();
    void publish();

    Session &m_session;
    QLineEdit *m_patterns;
    QPushButton *m_subscribe;
    QPushButton *m_pause;
    QTreeWidget *m_list;
    RowInspector *m_inspector;
    QLineEdit *m_channel;
    QLineEdit *m_message;
    QPushButton *m_publish;
    QLabel *m_state;
    QLabel *m_published;
    std::unique_ptr<QObject> m_stream; ///< The context of the running request.
    QTimer m_retryTimer;
    QTimer m_showTimer;
    QList<Heard> m_waiting; ///< They have no rows yet.
    qint64 m_count = 0;
    bool m_hasGap = false;
};

} // namespace dynakv::admin
