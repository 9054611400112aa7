// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/user_writes.h"
#include "admin-gui/values/editing/key_document.h"

#include <deque>

namespace dynakv::admin {

/// The changes of single keys that the user can take back and repeat. That reverses only what a
/// change did, and keeps what other clients have changed since. A write of the window that cannot
/// be taken back empties the stack, so that Undo never skips one.
class UndoStack final : public QObject
{
    Q_OBJECT

public:
    /// Borrows the session, which must outlive this object.
    explicit UndoStack(Session &session);

    /// Ignores a \a change after which the user has begun another write.
    void add(const KeyDocument::Change &change);
    /// These return false while any write is under way.
    [[nodiscard]] bool canUndo() const { return isCurrent() && !m_done.empty(); }
    [[nodiscard]] bool canRedo() const { return isCurrent() && !m_undone.empty(); }
    /// These return the texts of the menu entries.
    [[nodiscard]] QString undoText() const;
    [[nodiscard]] QString redoText() const;
    void undo() { reverse(m_done, m_undone); }
    void redo() { reverse(m_undone, m_done); }
    /// Replaces exactly the value \a seen with \a value. Without \a seen, creates the key.
    void restore(const QByteArray &key, const client::Value &value,
                 const std::optional<client::Value> &seen);

Q_SIGNALS:
    /// What can be undone or redone may have changed.
    void changed();
    void restored(const QByteArray &key);
    void removed(const QByteArray &key);
    /// \a text is for the status bar.
    void failed(const QString &text);

private:
    struct Step
    {
        KeyDocument::Change change = {}; ///< What has happened last to the key.
        QString title = {};              ///< What the user did, as in `save of “a”`.
    };
    using Steps = std::deque<Step>;

    [[nodiscard]] bool isCurrent() const;
    void reverse(Steps &from, Steps &to);
    void writeReversal(const KeyDocument::Change &change,
                       const std::function<void(const EditOutcome &)> &done);
    void restoreExpiry(const KeyDocument::Change &change,
                       const std::function<void(const EditOutcome &)> &done);
    void removeCreated(const KeyDocument::Change &change,
                       const std::function<void(const EditOutcome &)> &done);
    void report(const QByteArray &key, const EditOutcome &outcome);

    Session &m_session;
    Steps m_done;
    Steps m_undone;
    quint64 m_lastWrite = 0; ///< The last write that the steps know of, see UserWrites.
};

} // namespace dynakv::admin
