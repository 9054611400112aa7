// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/user_writes.h"
#include "admin-gui/values/editing/key_document.h"

namespace dynakv::admin {

/// The change of a single key that the user can take back, as long as it is the last write of the
/// window. That reverses only what the change did, and keeps what other clients have changed since.
class LastChange final : public QObject
{
    Q_OBJECT
public:
    /// Borrows the session, which must outlive this object.
    explicit LastChange(Session &session);

    /// Ignores a \a change after which the user has begun another write.
    void set(const KeyDocument::Change &change);
    /// Returns false while any write is under way.
    [[nodiscard]] bool canUndo() const;
    /// Returns the text of the menu entry.
    [[nodiscard]] QString undoText() const;
    void undo();
    /// Replaces exactly the value \a seen with \a value. Without \a seen, creates the key.
    void restore(const QByteArray &key, const client::Value &value,
                 const std::optional<client::Value> &seen);

Q_SIGNALS:
    /// canUndo() or undoText() may have changed.
    void changed();
    void restored(const QByteArray &key);
    /// \a text is for the status bar.
    void failed(const QString &text);

private:
    void finishUndo(KeyDocument::Change change, quint64 write, const EditOutcome &outcome);
    void report(const QByteArray &key, const EditOutcome &outcome);

    Session &m_session;
    KeyDocument::Change m_change;
};

} // namespace dynakv::admin
