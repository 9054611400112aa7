// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/dialogs/key_job.h"

#include <QPointer>

namespace dynakv::admin {

/// The commands for selected keys and folders. None of them replaces a key.
class KeyActions final : public QObject
{
    Q_OBJECT
public:
    using Ranges = std::vector<KeyRange>; ///< At least one range, in order.
    enum class Text : quint8 { Name, Curl, Dynakv };

    KeyActions(Session &session, QWidget *parent);

    void copyText(const Ranges &ranges, Text form, const QString &accessFile = {});
    void copyValue(const QByteArray &key);
    /// Asks for a new name and copies the keys. With \a isMove, deletes each after its copy.
    void duplicate(const KeyRange &range, bool isMove, const QByteArray &delimiter);
    void changeExpiry(const Ranges &ranges);
    void remove(const Ranges &ranges);
    void exportTo(const Ranges &ranges, const QString &path);

Q_SIGNALS:
    void statusMessage(const QString &text);
    /// \a newKey is set if a single key has got a new name or a copy.
    void keysChanged(const QByteArray &newKey);

private:
    /// Returns the message after so many steps have succeeded.
    using Summary = std::function<QString(qint64 steps)>;

    void change(const QString &title, Summary summary, KeyJob::Source source, KeyJob::Step step,
                const QByteArray &newKey = {});
    void findKey(const QByteArray &key, QObject *context,
                 std::function<void(bool exists, const QByteArray &error)> done);
    void createCopy(const QByteArray &key, const client::Value &value, const KeyJob::Next &next,
                    int attempt = 1);
    void removeKey(const base::api::KeyEntry &entry, bool hasCopy, const KeyJob::Next &next,
                   int attempt = 1);
    void countAndRemove(Ranges ranges, std::size_t at);
    [[nodiscard]] client::Value withExpiry(const client::ListedValue &item) const;

    Session &m_session;
    QWidget *m_page;
    QPointer<KeyJob> m_job; ///< The latest one that changes keys.
};

} // namespace dynakv::admin
