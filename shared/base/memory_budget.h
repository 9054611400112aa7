// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QHash>

#include <functional>
#include <memory>
#include <mutex>

namespace dynakv::base {

/// The memory that all clients of a node may hold together: in requests, open transactions and
/// replies. Each of these has a Reservation.
///
/// No token gets more than half of the budget. All clients without a token count as one, so each of
/// their reservations also gets an equal share of the other half.
///
/// A node copies what it handles, and its heap has gaps. So the budget is never larger than the
/// memory that the process has left.
///
/// Thread: any.
class MemoryBudget
{
public:
    static constexpr qsizetype kBytesMax = qsizetype{256} << 20;
    /// So much remains if the process has no memory left, so that some large requests still pass.
    static constexpr qsizetype kBytesMin = qsizetype{16} << 20;
    /// Returns how much more memory the process may use now. Any thread calls it.
    using Spare = std::function<qint64()>;

    explicit MemoryBudget(qsizetype bytesMax = kBytesMax, Spare spareBytes = {})
        : m_bytesMax(bytesMax)
        , m_spareBytes(std::move(spareBytes))
    {
    }

    [[nodiscard]] qsizetype usedBytes() const;
    /// Returns how much more memory the process may use now. 0 if that is not known.
    [[nodiscard]] qint64 spareBytes() const { return m_spareBytes ? m_spareBytes() : 0; }

private:
    friend class Reservation;

    /// Changes a reservation of \a token. Returns whether it fits the limits. If it does not, it is
    /// changed only if \a isForced.
    bool change(quint64 token, qsizetype fromBytes, qsizetype toBytes, bool isForced);

    const qsizetype m_bytesMax;
    const Spare m_spareBytes; ///< Empty if it is not known.
    mutable std::mutex m_mutex;
    qsizetype m_usedBytes = 0;
    qsizetype m_reservations = 0; ///< The number of those that count any bytes.
    QHash<quint64, qsizetype> m_bytesByToken = {};
};

/// What one request or buffer holds of a MemoryBudget. The destructor gives it back.
///
/// It grows in steps, and the first step is free. So small requests always have space, and need no
/// lock.
///
/// Thread: any, but one at a time.
class Reservation
{
public:
    static constexpr qsizetype kStepBytes = qsizetype{32} << 10;
    static constexpr const char *kRefusal = "too many large requests are under way; try again";

    /// \a token is the id of the client's token, or 0.
    explicit Reservation(std::shared_ptr<MemoryBudget> budget, quint64 token = 0)
        : m_budget(std::move(budget))
        , m_token(token)
    {
    }
    ~Reservation() { count(0); }
    Q_DISABLE_COPY_MOVE(Reservation)

    [[nodiscard]] qsizetype bytes() const { return m_bytes; }
    [[nodiscard]] quint64 token() const { return m_token; }
    /// Grows to at least \a bytes. Returns false, and stays as it is, if there is no space.
    [[nodiscard]] bool reserve(qsizetype bytes) { return bytes <= m_bytes || resize(bytes, false); }
    /// The same for \a bytes more.
    [[nodiscard]] bool take(qsizetype bytes) { return reserve(m_bytes + bytes); }
    /// Sets the size to \a bytes that are in use already, whatever the limits are. Returns false if
    /// it has grown beyond them.
    bool count(qsizetype bytes) { return resize(bytes, true); }
    /// Counts for \a token from now on.
    void setToken(quint64 token);

private:
    bool resize(qsizetype bytes, bool isForced)
    {
        const qsizetype from = m_bytes / kStepBytes * kStepBytes;
        const qsizetype to = bytes / kStepBytes * kStepBytes;
        const bool fits = from == to || m_budget->change(m_token, from, to, isForced);
        if (fits || isForced)
            m_bytes = bytes;
        return fits;
    }

    const std::shared_ptr<MemoryBudget> m_budget;
    quint64 m_token;
    qsizetype m_bytes = 0;
};

} // namespace dynakv::base
