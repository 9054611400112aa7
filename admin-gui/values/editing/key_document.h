// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/editing/key_writer.h"
#include "admin-gui/values/tables/row_change.h"
#include "shared/client/watch.h"

#include <QDeadlineTimer>
#include <QObject>
#include <QTimer>

#include <memory>
#include <optional>

namespace dynakv::admin {

class Session;

/// The open key with its stored value. Loads, saves and deletes it, and follows the changes
/// of other clients. The editor keeps the edited text itself, until a save succeeds.
class KeyDocument final : public QObject
{
    Q_OBJECT
public:
    enum class State : quint8 { Empty, Loading, Ready, Saving, Removing, Failed };
    enum class Conflict : quint8 {
        Changed,   ///< Another client has changed what the user has changed.
        Deleted,   ///< Another client deleted the key.
        Expired,   ///< The key reached the end of its time to live.
        Unchecked, ///< Too few nodes answer to know whether there is a conflict. Nothing was saved.
    };

    /// What a save stores.
    enum class Scope : quint8 {
        Changes, ///< The differences from value(). The changes of other clients stay.
        Whole,
    };

    /// A change by the user, with what the key had before. See UndoStack.
    struct Change
    {
        enum class Kind : quint8 { Save, Deletion, Expiry, Creation, Row };

        QByteArray key = {};
        Kind kind = Kind::Save;
        client::Value before = {};
        client::Value after = {};                       ///< For a save or a creation.
        QDeadlineTimer expiry{QDeadlineTimer::Forever}; ///< The expiry before the change.
        quint64 write = 0;                              ///< Its number, see UserWrites.
        QDeadlineTimer newExpiry{QDeadlineTimer::Forever};
        std::optional<RowChange> reversal = {}; ///< For a row.
    };

    /// Borrows the session, which must outlive the document.
    explicit KeyDocument(Session &session, QObject *parent = nullptr);

    void open(const QByteArray &key);
    /// Opens \a key with a \a value that was read earlier, and then compares it with the stored
    /// one.
    void openWith(const QByteArray &key, const client::Value &value);
    void close();
    void reload() { open(m_key); }
    /// Saves \a value. Emits conflictFound() if another client has changed the same place, and with
    /// Unchecked if too few nodes answer for a while. With \a isForced, saves without a majority.
    void save(const client::Value &value, bool isForced = false, Scope scope = Scope::Changes);
    /// Works like a forced save, but the user's side wins each conflict. A stored key keeps its
    /// expiry. A deleted key gets the time it had left, an expired one its full time to live.
    void overwrite(const client::Value &value, Scope scope = Scope::Changes);
    /// Lets the key expire after \a seconds, or never if that is 0. The value is not written.
    void changeExpiry(qint64 seconds);
    /// Deletes the value that the user has seen, or with \a isForced any value.
    void remove(bool isForced = false);
    /// Compares the value with the stored one soon. Emits outdated() if they differ.
    void check();
    /// Works like check(), and also reads the expiry, which changes without an event.
    void refresh();
    /// Requests the value that is stored now, without changing the document. Asks a majority if
    /// there is one, because the node in use may lack the last write.
    void fetchStored(const client::Callback<client::Value> &found);
    /// Notes that the user has seen \a stored, so that the next save may replace it. \a expiry is
    /// the time when \a stored expires.
    void markAsSeen(const client::Value &stored, const QDeadlineTimer &expiry);
    /// Works like markAsSeen(), after the user has chosen between \a stored and \a mine. The next
    /// save does not ask about these places again, even if they keep changing.
    void markAsResolved(const client::Value &stored, const QDeadlineTimer &expiry,
                        const client::Value &mine);
    /// Returns when a value with this time to live expires. 0 means never.
    static QDeadlineTimer expiryOf(qint64 ttlSeconds);
    /// Sets for how long save() tries again while the cluster cannot judge it.
    void setPatienceMs(int ms) { m_patienceMs = ms; }

    [[nodiscard]] Session &session() const { return m_session; }
    [[nodiscard]] State state() const { return m_state; }
    [[nodiscard]] bool isOpen() const { return !m_key.isEmpty(); }
    [[nodiscard]] bool isBusy() const
    {
        return m_state == State::Saving || m_state == State::Removing;
    }
    [[nodiscard]] const QByteArray &key() const { return m_key; }
    /// Returns whether the user may change or delete the key.
    [[nodiscard]] bool mayWrite() const;
    /// Returns the value as it was last read or saved. Use expiresAtMs() for its expiry.
    [[nodiscard]] const client::Value &value() const { return m_value; }
    /// Returns when the key expires by the clock of this machine, in Unix ms, or 0 for never.
    [[nodiscard]] qint64 expiresAtMs() const;
    /// Returns how long ago the value was written, for the user.
    [[nodiscard]] QString ageText() const;
    /// Returns the time to live when the value was read or created, or 0 if it never expires.
    [[nodiscard]] qint64 ttlSeconds() const { return m_ttlSeconds; }

Q_SIGNALS:
    void stateChanged();
    void loaded();
    /// Another client has written \a stored, or has deleted the key if there is none.
    void outdated(const std::optional<dynakv::client::Value> &stored);
    void loadFailed(const QString &why, bool isGone);
    /// With \a isMerged, the stored value also has changes of another client.
    void saved(const QByteArray &key, bool isMerged);
    void expiryChanged(const QByteArray &key);
    void expiryFailed(const QString &why, bool outcomeUnknown);
    /// An attempt to save has failed, and another one follows.
    void saveDelayed(const QString &why);
    /// With \a outcomeUnknown, the new value may have been stored nevertheless.
    void saveFailed(const QString &why, bool outcomeUnknown);
    void conflictFound(dynakv::admin::KeyDocument::Conflict conflict);
    void removed(const QByteArray &key);
    /// The user can take back \a change. If its key is empty, it cannot be reversed.
    void changed(const dynakv::admin::KeyDocument::Change &change);
    void removeFailed(const QString &why, bool outcomeUnknown);
    /// The key was not deleted, because the user has not seen its newest value.
    void removeRefused();

private:
    void setState(State state);
    void follow(const QByteArray &key);
    void read(QObject *context, const client::Callback<client::Value> &done,
              const QByteArray &knownVersion = {});
    void handleEvent(const client::Event &event);
    void checkNow();
    void startExpiry(qint64 ttlSeconds);
    [[nodiscard]] bool hasExpired() const;
    void write(ValueEdit edit, bool isForced);
    void finishWrite(const ValueEdit &edit, const EditOutcome &outcome);
    void finishSave(const ValueEdit &edit, const EditOutcome &outcome);
    void finishRemove(State before, const std::optional<client::Value> &value,
                      const client::Result<client::Receipt> &answer);

    Session &m_session;
    std::unique_ptr<client::Watch> m_watch; ///< Also the context of requests for the open key.
    QTimer m_checkTimer;
    bool m_isChecking = false;
    bool m_checksExpiry = false;
    QByteArray m_announced; ///< Version in the last event of the key, until it is checked.
    State m_state = State::Empty;
    QByteArray m_key;
    client::Value m_value;
    QByteArrayList m_decided; ///< See ValueEdit::decided.
    qint64 m_ttlSeconds = 0;
    QDeadlineTimer m_expiry{QDeadlineTimer::Forever}; ///< Expiry of the stored value.
    int m_patienceMs = kWritePatienceMs;
    quint64 m_write = 0;      ///< The number of the last save or deletion, see UserWrites.
    quint64 m_generation = 0; ///< Changes when a key opens or closes. Older answers are ignored.
};

} // namespace dynakv::admin
