// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/turn.h"
#include "daemon/core/state/member_table.h"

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

    /// Returns the revision that has all changes up to now. They are stored once storedRevision()
    /// is not lower.
    [[nodiscard]] quint64 revision() const { return m_revision + (m_isChanged ? 1 : 0); }

    /// Whether the last save has failed.
    [[nodiscard]] bool isFailing() const { return m_retryMs != 0; }
    /// Whether it has failed for another reason than a full disk.
    [[nodiscard]] bool hasError() const { return m_hasError; }
    /// Returns how long the save that is under way has waited for the disk. 0: there is none.
    [[nodiscard]] qint64 waitMs(qint64 nowMs) const
    {
        return m_saving ? nowMs - m_savingSinceMs : 0;
    }
    /// Whether save() has to be called now.
    [[nodiscard]] bool isDue(qint64 nowMs) const;
    void save(const MemberTable &members, const Turn &turn);
    /// Returns whether \a event says that the state was stored.
    bool answered(const StateSaved &event, const Turn &turn);

    /// Returns the last state that this process has stored, and its revision. All 0 before the
    /// first.
    [[nodiscard]] const PersistedState &stored() const { return m_stored; }
    [[nodiscard]] quint64 storedRevision() const { return m_storedRevision; }

private:
    PersistedState m_state;
    bool m_isChanged = false;
    std::optional<qint64> m_membersDueMs = {};
    quint64 m_revision = 0;
    std::optional<PersistedState> m_saving = {};
    qint64 m_savingSinceMs = 0;
    PersistedState m_stored = {};
    quint64 m_storedRevision = 0;
    qint64 m_retryMs = 0; ///< 0: the last save has not failed.
    bool m_hasError = false;
};

} // namespace dynakv::core
