// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

struct lua_State;

namespace dynakv::redis {

/// What scripts may still use. A script first runs with the short budget, which is enough for a
/// lock or a rate limiter. If that ends it, it runs again on another thread, with the long one.
struct ScriptBudget
{
    static ScriptBudget forShortRun()
    {
        return {1000, 250, 1e5, qsizetype{128} << 10, qsizetype{512} << 10};
    }
    /// \a valueBytesMax: the largest value of a key, which a script must be able to handle.
    static ScriptBudget forLongRun(qsizetype valueBytesMax)
    {
        const qsizetype blockBytes = qMax<qsizetype>(valueBytesMax, 1 << 20) + 64 * 1024;
        return {100'000, 50'000, 8e6, blockBytes, 6 * blockBytes};
    }

    qint64 timeUsLeft = 0;
    /// One step counts for at most so long, because the system may have paused the thread in it.
    qint64 stepUsMax = 0;
    /// The limit for the worst case of one search, which nothing can interrupt.
    double patternStepsMax = 0;
    qsizetype blockBytesMax = 0; ///< The limit for one string or table.
    qsizetype bytesLeft = 0; ///< The limit for all allocations together, so it also limits copying.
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
    [[nodiscard]] const ScriptBudget &budget() const { return m_budget; }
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
