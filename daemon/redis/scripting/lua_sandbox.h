// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/programs/script_budget.h"

#include <QByteArray>

#include <csetjmp>
#include <memory>

struct lua_State;

namespace dynakv::redis {

/// One run of a hostile script in Lua 5.1, with the libraries of lua_libraries.h. There are no
/// files and no bytecode. Garbage is collected only in a slow run, and only between instructions.
/// The run begins with a copy of an unused state, so it sees nothing of earlier runs.
/// docs/decisions/0048-lua.md gives the reasons.
///
/// Errors and limits leave a function with longjmp(). So a function that Lua calls must have no
/// object with a destructor on its stack while it calls Lua or this class.
///
/// Thread: any.
class LuaSandbox
{
public:
    using Function = int(lua_State *lua);

    /// \a budget and \a owner must outlive the sandbox.
    LuaSandbox(ScriptBudget &budget, void *owner);
    ~LuaSandbox();
    Q_DISABLE_COPY_MOVE(LuaSandbox)

    /// Compiles \a code, and calls \a main with the function or with the error of the compiler.
    /// \a main must raise no error. Returns the reason if the run was stopped, and otherwise null.
    const char *run(const QByteArray &code, Function *main);

    // For functions that Lua calls.

    static LuaSandbox &of(lua_State *lua);
    [[nodiscard]] const ScriptBudget &budget() const { return m_budget; }
    [[nodiscard]] void *owner() const { return m_owner; }
    /// Pushes the function of \a code. Returns false if it has pushed an error instead.
    static bool compile(lua_State *lua, QByteArrayView code, const char *name);
    /// Returns a block that stays until free(), or until the run ends.
    void *allocate(std::size_t bytes);
    /// Does nothing unless the budget collects garbage. \a block can be null.
    void free(void *block);
    /// Collects the garbage if there may be much. Call it only between two instructions.
    void collectIfDue(lua_State *lua);
    /// Returns the processor time of this run so far.
    qint64 usedUs();
    /// Stops the run if its time is over. Each instruction, call and allocation is a step.
    void step();
    /// Returns from run() immediately. The script cannot catch that.
    [[noreturn]] void stop(const char *why);

    static constexpr const char *kTooLong = "it runs too long";
    static constexpr const char *kTooMuchMemory = "it uses too much memory";

private:
    struct Interpreter;
    void start(const QByteArray &code, Function *main);

    void chargeTime();

    ScriptBudget &m_budget;
    void *m_owner;
    std::unique_ptr<Interpreter> m_interpreter;
    qint64 m_chargedUs; ///< The processor time of the thread at the last chargeTime().
    qint64 m_beganUs = m_chargedUs;
    qint64 m_checkAtUs; ///< The budget cannot be used up before this monotonic time.
    qsizetype m_usedBytes = 0;
    qsizetype m_reservedBytes = 0;                   ///< The most that it has used.
    qsizetype m_collectAtBytes = qsizetype{4} << 20; ///< See collectIfDue().
    const char *m_stopReason = nullptr;
    std::jmp_buf m_exit = {};
};

} // namespace dynakv::redis
