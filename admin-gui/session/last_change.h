// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/session/key_document.h"

namespace dynakv::admin {

/// The last change of a single key, which the user can take back. That reverses only what the
/// change did, and keeps what other clients have changed since.
class LastChange final : public QObject
{
    Q_OBJECT
public:
    /// Borrows the session, which must outlive this object.
    explicit LastChange(Session &session);

    /// If the key of \a change is empty, there is nothing to undo.
    void set(const KeyDocument::Change &change);
    [[nodiscard]] bool canUndo() const { return !m_change.key.isEmpty() && !m_isUndoing; }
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
    void write(const QByteArray &key, const ValueEdit &edit);
    void report(const QByteArray &key, const EditOutcome &outcome);

    Session &m_session;
    KeyDocument::Change m_change;
    bool m_isUndoing = false;
};

} // namespace dynakv::admin
