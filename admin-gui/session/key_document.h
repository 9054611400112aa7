// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/result.h"
#include "shared/client/watch.h"

#include <QDeadlineTimer>
#include <QObject>
#include <QTimer>

#include <memory>
#include <optional>

namespace dynakv::admin {

class Session;

/// The open key with its stored value. Loads, saves and deletes it, and detects conflicts with
/// other clients. The editor keeps the edited text itself, until a save succeeds.
class KeyDocument final : public QObject
{
    Q_OBJECT
public:
    enum class State : quint8 { Empty, Loading, Ready, Saving, Removing, Failed };
    enum class Conflict : quint8 {
        Changed,   ///< A later version is stored.
        Deleted,   ///< Another client deleted the key.
        Expired,   ///< The key reached the end of its time to live.
        Unchecked, ///< Too few nodes answer to know whether there is a conflict. Nothing was saved.
    };

    /// A save or a deletion, with the value that the key had before.
    struct Change
    {
        QByteArray key = {};
        client::Value before = {};
        QDeadlineTimer expiry{QDeadlineTimer::Forever};
        QByteArray version = {};   ///< The version after the change; empty if the key was deleted.
        bool hasNewExpiry = false; ///< The save has replaced `expiry`, so undo() restores it.
    };

    /// Borrows the session, which must outlive the document.
    explicit KeyDocument(Session &session, QObject *parent = nullptr);

    void open(const QByteArray &key);
    void close();
    void reload() { open(m_key); }
    /// Saves \a value unless another client changed the key. Then it emits conflictFound().
    /// If too few nodes answer for a while, emits conflictFound() with Unchecked. With \a isForced,
    /// saves without that check then.
    void save(const client::Value &value, bool isForced = false);
    /// Saves \a value even if another client changed the key. A stored key keeps its expiry. A
    /// deleted key is created with the time it had left, an expired one with its full time to live.
    void overwrite(const client::Value &value);
    /// Lets the next save give the key a time to live of \a seconds, or none if that is 0. With
    /// nothing, the save keeps the expiry.
    void setNewTtl(std::optional<qint64> seconds) { m_newTtlSeconds = seconds; }
    [[nodiscard]] std::optional<qint64> newTtl() const { return m_newTtlSeconds; }
    /// Deletes the value that the user has seen, or with \a isForced any value.
    void remove(bool isForced = false);
    /// Compares the value with the stored one soon. Emits outdated() if they differ.
    void check();
    /// Requests the value that is stored now, without changing the document. Asks a majority if
    /// there is one, because the node in use may lack the last write.
    void fetchStored(client::Callback<client::Value> found);
    /// Notes that the user has seen \a stored, so that the next save may replace it. \a expiry is
    /// the time when \a stored expires.
    void markAsSeen(const client::Value &stored, const QDeadlineTimer &expiry);
    /// Returns when a value with this time to live expires. 0 means never.
    static QDeadlineTimer expiryOf(qint64 ttlSeconds);
    /// Restores the value from before \a change. Does nothing if the key was changed again.
    void undo(const Change &change);
    /// Sets for how long save() tries again while the cluster cannot judge it.
    void setPatienceMs(int ms) { m_patienceMs = ms; }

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
    void saved(const QByteArray &key);
    /// An attempt to save has failed, and another one follows.
    void saveDelayed(const QString &why);
    /// With \a outcomeUnknown, the new value may have been stored nevertheless.
    void saveFailed(const QString &why, bool outcomeUnknown);
    void conflictFound(dynakv::admin::KeyDocument::Conflict conflict);
    void removed(const QByteArray &key);
    /// undo() can reverse \a change. If its key is empty, the last change cannot be reversed.
    void changed(const dynakv::admin::KeyDocument::Change &change);
    /// \a why is empty after success. \a mayRetry: nothing changed, so undo() may succeed later.
    void undone(const QByteArray &key, const QString &why, bool mayRetry);
    void removeFailed(const QString &why, bool outcomeUnknown);
    /// The key was not deleted, because the user has not seen its newest value.
    void removeRefused();

private:
    void setState(State state);
    void handleEvent(const client::Event &event);
    void checkNow();
    void startExpiry(qint64 ttlSeconds);
    [[nodiscard]] client::Value withNewTtl(client::Value value) const;
    [[nodiscard]] bool hasExpired() const;
    void replace(const client::Value &value, const QByteArray &version);
    [[nodiscard]] bool mayRetry() const;
    void replaceSoon(const client::Value &value, const QByteArray &version,
                     const client::Failure &failure);
    void checkSave(const client::Value &value, const QByteArray &version,
                   const client::Failure &failure);
    void put(const client::Value &value);
    void finishRemove(State before, const std::optional<client::Value> &value,
                      const client::Result<client::Receipt> &answer);
    void finishSave(const client::Value &value, const QByteArray &version);
    void checkUndo(const Change &change, const client::Failure &failure);
    void reportUndone(const Change &change, bool isDone, bool isChanged,
                      const client::Failure &failure);
    [[nodiscard]] Conflict conflictWith(const QByteArray &stored) const;
    void reportConflict(Conflict conflict);
    void reportSaveFailure(const QByteArray &why, bool outcomeUnknown);

    Session &m_session;
    std::unique_ptr<client::Watch> m_watch;
    QTimer m_checkTimer;
    bool m_isChecking = false;
    QByteArray m_announced; ///< Version in the last event of the key, until it is checked.
    State m_state = State::Empty;
    QByteArray m_key;
    client::Value m_value;
    std::optional<client::Value> m_before; ///< The value that the running save replaces.
    qint64 m_ttlSeconds = 0;
    std::optional<qint64> m_newTtlSeconds;
    QDeadlineTimer m_expiry{QDeadlineTimer::Forever}; ///< Expiry of the stored value.
    int m_patienceMs = 15'000; ///< A cluster needs a few seconds to notice that a node is down.
    QDeadlineTimer m_patience = {};
    bool m_isForced = false;
    bool m_isUnsure = false;  ///< An attempt of the running save may have succeeded.
    quint64 m_generation = 0; ///< Changes when a key opens or closes. Older answers are ignored.
};

} // namespace dynakv::admin
