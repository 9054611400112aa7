// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/turn.h"

#include <optional>

namespace dynakv::core {

/// Owns the state that must survive a restart, and has it stored after each change.
///
/// At most one save is under way. One that failed is repeated after kRetryMs.
class StateSaver
{
public:
    static constexpr qint64 kMembersMs = 1000; ///< Delay of a save for a member's new state.
    static constexpr qint64 kRetryMs = 1000;

    /// The part of the last stored state that others rely on.
    struct Stored
    {
        quint64 clusterId = 0;
        quint64 clockFloor = 0;
        quint64 watermark = 0;
        quint64 founders = 0;
        quint64 revision = 0; ///< See revision().
        quint64 ballotLimit = 0;
    };

    explicit StateSaver(PersistedState state)
        : m_state(std::move(state))
    {
    }

    [[nodiscard]] const PersistedState &state() const { return m_state; }
    /// Returns the state for a change, and has it saved at the end of this turn.
    PersistedState &edit()
    {
        m_isChanged = true;
        return m_state;
    }
    /// Returns the state for a change that can wait until something else is saved.
    PersistedState &editLazily() { return m_state; }
    /// Has the member table saved within kMembersMs.
    void membersChanged(qint64 nowMs);

    /// Returns the revision that has all changes up to now. They are stored once stored().revision
    /// is not lower.
    [[nodiscard]] quint64 revision() const { return m_revision + (m_isChanged ? 1 : 0); }

    /// Whether save() has to be called now.
    [[nodiscard]] bool isDue(qint64 nowMs) const;
    void save(std::vector<MemberRecord> members, const Turn &turn);
    /// Returns whether \a event says that the state was stored.
    bool answered(const StateSaved &event, const Turn &turn);

    /// Whether this process has stored its state yet.
    [[nodiscard]] bool hasStored() const { return m_hasStored; }
    /// All 0 before that.
    [[nodiscard]] const Stored &stored() const { return m_stored; }

private:
    PersistedState m_state;
    bool m_isChanged = false;
    std::optional<qint64> m_membersDueMs = {};
    quint64 m_revision = 0;
    bool m_isSaving = false;
    Stored m_saving = {};
    Stored m_stored = {};
    bool m_hasStored = false;
    qint64 m_retryMs = 0;
    bool m_isFailing = false; ///< The log says so already.
};

} // namespace dynakv::core
