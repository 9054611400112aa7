// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

struct lua_State;

namespace dynakv::redis {

/// What scripts may still use. They run on the node thread, which also sends the heartbeats.
struct ScriptBudget
{
    static constexpr qint64 kStepsMax = 50'000;
    static constexpr qint64 kTimeUsMax = 10'000;

    /// \a valueBytesMax: the largest value of a key, which a script must be able to handle.
    explicit ScriptBudget(qsizetype valueBytesMax)
        : blockBytesMax(qMax<qsizetype>(valueBytesMax, 1 << 20) + 64 * 1024)
        , bytesLeft(6 * blockBytesMax)
    {
    }

    qsizetype blockBytesMax; ///< For one string or table.
    qsizetype bytesLeft;     ///< For all allocations together, so it also limits copying.
    qint64 steps = 0;        ///< Instructions and calls.
    /// A few steps can be slow, such as comparisons of long strings, so time counts too. The
    /// longest step does not count, because the system may have paused the thread in it.
    qint64 timeUs = 0;
    qint64 longestStepUs = 0;
};

/// A new Lua 5.4 state for a hostile script. The script can compute, and call what the owner adds.
/// It has no files, no bytecode, no metatables, no coroutines and no garbage collector.
///
/// Lua reports errors with longjmp(). So a function that Lua calls must have no object with a
/// destructor on its stack while it calls Lua.
class LuaSandbox
{
public:
    using Function = int(lua_State *lua);

    /// \a budget and \a owner must outlive the sandbox.
    LuaSandbox(ScriptBudget &budget, void *owner);
    ~LuaSandbox();
    Q_DISABLE_COPY_MOVE(LuaSandbox)

    static LuaSandbox &of(lua_State *lua);
    [[nodiscard]] void *owner() const { return m_owner; }

    /// Sets the libraries up, and calls \a main. Returns false after an error. The error value is
    /// then at the top of state(), unless there is a fault().
    bool run(Function *main);
    [[nodiscard]] lua_State *state() const { return m_lua; }
    /// Returns the limit that has ended the script, or null. The script cannot catch that.
    [[nodiscard]] const char *fault() const { return m_fault; }

    // For functions that Lua calls. They do not return if the script has to end.
    void step();
    int stop(const char *why);

private:
    static void *allocate(void *self, void *block, std::size_t oldBytes, std::size_t newBytes);

    ScriptBudget &m_budget;
    void *m_owner;
    qint64 m_lastStepUs;
    const char *m_fault = nullptr;
    lua_State *m_lua;
};

} // namespace dynakv::redis
