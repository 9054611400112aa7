// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/security/access_token.h"

#include <QByteArray>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <span>

namespace dynakv::redis {

class Subscriber;

/// How a subscriber gets its messages: as a Redis client, or as the events of `GET /v1/channels`.
enum class MessageForm : quint8 { Resp2, Resp3, Events };

/// Who listens to which channel at this node, and the messages that wait for them. A message is
/// encoded once for all its subscribers. If too many bytes wait, the subscriber with the most of
/// them loses all, and has to be closed. That memory is no part of the budget for requests.
///
/// Thread: any. Only one thread calls publish() and miss().
class Subscriptions
{
public:
    /// The limit for the waiting messages. Set it before the first subscriber.
    qsizetype bytesMax = qsizetype{32} << 20;
    /// Called under a lock, when the first subscription that may hear notifications begins, and
    /// when the last one ends.
    std::function<void(bool areWanted)> onNotifications = [](bool) {};
    /// Called under a lock, when a channel or a pattern gets or loses a subscriber.
    std::function<void(const QByteArray &name, bool isPattern)> onChange = [](auto &, bool) {};

    /// Gives \a messages to those subscribers of \a channel who may read \a key. Returns how often
    /// each message was given.
    qint64 publish(const QByteArray &channel, std::span<const QByteArray> messages,
                   const QByteArray &key);
    /// Says that messages of \a channel are lost.
    void miss(const QByteArray &channel);
    /// The same for each subscription for which \a isAffected holds.
    void miss(const std::function<bool(const QByteArray &name, bool isPattern)> &isAffected);

    [[nodiscard]] qint64 subscribersOf(const QByteArray &channel) const;
    /// Returns the channels or the patterns that have a subscriber.
    [[nodiscard]] std::vector<QByteArray> names(bool ofPatterns) const;
    [[nodiscard]] bool isEmpty() const;
    /// Never waits for a delivery, so it can be false although there is no subscriber.
    [[nodiscard]] bool isSurelyEmpty() const;
    /// Returns all patterns. No lock is held while the caller matches them.
    [[nodiscard]] std::shared_ptr<const std::vector<QByteArray>> patterns() const;
    /// Calls \a visit under a lock, with the rights of each subscriber of \a name.
    void visitSubscribers(const QByteArray &name, bool isPattern,
                          const std::function<void(const security::Rights &)> &visit) const;

private:
    friend class Subscriber;
    using Listeners = std::map<QByteArray, std::set<Subscriber *>>;
    using Wire = std::shared_ptr<const QByteArray>;

    [[nodiscard]] std::vector<QByteArray> patternsOf(const QByteArray &channel) const;

    [[nodiscard]] Wire counted(QByteArray wire);
    void enforceLimit();
    Listeners &listeners(bool ofPatterns) { return ofPatterns ? m_patterns : m_channels; }

    mutable std::mutex m_mutex; ///< Guards all below, and the shared part of each subscriber.
    Listeners m_channels = {};
    Listeners m_patterns = {};
    /// The keys of m_patterns, for matching without the lock. Null after a change.
    mutable std::shared_ptr<const std::vector<QByteArray>> m_patternNames = {};
    std::set<Subscriber *> m_subscribers = {};
    std::map<quint64, qsizetype> m_wildcardBytes = {}; ///< By the id of the token.
    qint64 m_forNotifications = 0;
    qsizetype m_bytes = 0;
};

/// The subscriptions of one client, and the messages that wait for it. They leave in turns: first
/// those that takeTurn() has found, and then the client may run commands again.
///
/// Thread: the connection's.
class Subscriber
{
public:
    /// The memory that a subscription takes besides its name.
    static constexpr qsizetype kNameOverheadBytes = 256;

    /// Each message is compared with each pattern of the node. So the patterns of one token may
    /// have only so many bytes together, counted from their first wildcards.
    static constexpr qsizetype kWildcardBytesMax = qsizetype{32} << 10;

    /// Any thread calls \a wake, under a lock, when there is something new for takeTurn().
    Subscriber(Subscriptions &all, std::function<void()> wake);
    ~Subscriber();
    Q_DISABLE_COPY_MOVE(Subscriber)

    /// Sets what later messages are checked against, and their form.
    void follow(const security::Rights &rights, MessageForm form);
    /// Returns whether the token may have these \a patterns too.
    [[nodiscard]] bool hasSpaceFor(std::span<const QByteArray> patterns) const;
    void add(const QByteArray &name, bool isPattern);
    void remove(const QByteArray &name, bool isPattern);
    [[nodiscard]] const std::set<QByteArray> &names(bool ofPatterns) const
    {
        return ofPatterns ? m_patterns : m_channels;
    }
    [[nodiscard]] qint64 count() const { return std::ssize(m_channels) + std::ssize(m_patterns); }
    [[nodiscard]] qsizetype nameBytes() const { return m_nameBytes; }

    /// Gives a message to this client alone.
    void tell(const QByteArray &channel, const QByteArray &message);
    /// Makes the waiting messages due, unless earlier ones still are. Returns false if the client
    /// has missed a message.
    [[nodiscard]] bool takeTurn();
    /// Makes the waiting messages due, and then \a reply. Returns false instead if none is waiting.
    [[nodiscard]] bool putBehindMessages(const QByteArray &reply);
    [[nodiscard]] bool hasDue() const { return m_due > 0; }
    /// Returns up to \a bytesMax of what is due. That may end inside a message.
    [[nodiscard]] QByteArray nextPart(qsizetype bytesMax) const;
    /// Removes the first \a bytes of nextPart().
    void markSent(qsizetype bytes);

private:
    friend class Subscriptions;

    void give(const Subscriptions::Wire &wire);
    void discard();
    void miss();

    Subscriptions &m_all;
    std::set<QByteArray> m_channels = {};
    std::set<QByteArray> m_patterns = {};
    qsizetype m_nameBytes = 0;
    quint64 m_token = 0;     ///< The token that the patterns count for: that of the first one.
    std::size_t m_due = 0;   ///< So many of the first waiting entries are due.
    qsizetype m_written = 0; ///< The part of the first entry that has left.

    // Shared with other threads.
    const std::function<void()> m_wake;
    security::Rights m_rights = {};
    MessageForm m_form = MessageForm::Resp2;
    std::deque<Subscriptions::Wire> m_waiting = {};
    qsizetype m_waitingBytes = 0;
    bool m_isWoken = false;
    bool m_hasMissed = false;
};

} // namespace dynakv::redis
