// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/scripting/lua_sandbox.h"

#include "daemon/redis/scripting/lua_libraries.h"
#include "daemon/redis/scripting/lua_memory.h"
#include "shared/base/monotonic_clock.h"

#include <QHash>

#include <algorithm>
#include <cstring>
#include <ctime>
#include <limits>
#include <mutex>
#include <utility>

namespace dynakv::redis {
namespace {

static_assert(LUA_VERSION_NUM == 501, "Scripts for Redis need Lua 5.1.");

/// Returns how long this thread has run.
qint64 processorTimeUs()
{
    timespec time{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return qint64{time.tv_sec} * 1'000'000 + time.tv_nsec / 1000;
}

// A look at the clock costs more than ten instructions, and only a call can take long.
constexpr int kInstructionsPerStep = 100;
constexpr qsizetype kImagesBytesMax = qsizetype{4} << 20;

/// Returns the bytes of all strings that a function gets, except the longest.
qsizetype argumentBytes(lua_State *lua)
{
    qsizetype all = 0;
    qsizetype longest = 0;
    for (int i = lua_gettop(lua); i > 0; --i) {
        const qsizetype bytes = lua_type(lua, i) == LUA_TSTRING ? stringAt(lua, i).size() : 0;
        all += bytes;
        longest = std::max(longest, bytes);
    }
    return all - longest;
}

/// Called before each instruction and each function. A function such as math.max() can read all of
/// its arguments without a step, so their size is limited before it begins.
void onStep(lua_State *lua, lua_Debug *event)
{
    LuaSandbox &sandbox = LuaSandbox::of(lua);
    sandbox.step();
    if (event->event == LUA_HOOKCOUNT)
        sandbox.collectIfDue(lua);
    if (event->event == LUA_HOOKCALL && argumentBytes(lua) > sandbox.budget().blockBytesMax &&
        lua_getinfo(lua, "S", event) != 0 && event->what[0] == 'C')
        sandbox.stop("it passes too many long strings to one function");
}

struct UnreadCode
{
    QByteArrayView rest;
    /// Lua takes the code for bytecode by its first byte, and does not check bytecode.
    QByteArrayView piece = " ";
};

/// Gives the compiler the next piece of the code. For some code its time grows with the square of
/// the size, so each piece is a step.
const char *readCode(lua_State *lua, void *data, std::size_t *size)
{
    LuaSandbox::of(lua).step();
    UnreadCode &code = *static_cast<UnreadCode *>(data);
    const QByteArrayView piece =
        std::exchange(code.piece, code.rest.first(std::min<qsizetype>(code.rest.size(), 256)));
    code.rest = code.rest.sliced(code.piece.size());
    *size = static_cast<std::size_t>(piece.size());
    return piece.data();
}

} // namespace

/// A Lua state and its images. Sandboxes borrow it, because a new state takes much longer than a
/// short script.
struct LuaSandbox::Interpreter
{
    /// The interpreters that no sandbox uses now.
    struct Pool
    {
        std::mutex mutex;
        std::vector<std::unique_ptr<Interpreter>> idle;
    };

    static Pool &pool()
    {
        static Pool ofProcess;
        return ofProcess;
    }

    static std::unique_ptr<Interpreter> borrow()
    {
        if (const std::scoped_lock lock(pool().mutex); !pool().idle.empty()) {
            auto last = std::move(pool().idle.back());
            pool().idle.pop_back();
            return last;
        }
        return std::make_unique<Interpreter>();
    }

    Interpreter()
        : lua(lua_newstate(resize, this))
    {
        lua_gc(lua, LUA_GCSTOP, 0);
        openLibraries(lua);
        // Without this function, Lua ends the process after an error outside pcall().
        lua_atpanic(lua, [](lua_State *same) -> int { of(same).stop("Lua has failed"); });
        lua_sethook(lua, onStep, LUA_MASKCOUNT | LUA_MASKCALL, kInstructionsPerStep);
        emptyImage = memory.image().value();
    }

    /// Lua's allocator. It never fails, because Lua cannot recover from that everywhere.
    static void *resize(void *self, void *block, std::size_t oldBytes, std::size_t newBytes)
    {
        if (newBytes <= oldBytes && newBytes > 0)
            return block;
        LuaSandbox *const user = static_cast<Interpreter *>(self)->user;
        LuaMemory &memory = static_cast<Interpreter *>(self)->memory;
        void *larger = nullptr;
        if (newBytes > 0)
            larger = user != nullptr ? user->allocate(newBytes) : memory.allocate(newBytes);
        if (newBytes > 0 && oldBytes > 0)
            std::memcpy(larger, block, oldBytes);
        if (user != nullptr)
            user->free(block);
        return larger;
    }

    /// Keeps the state for later runs of \a code, which has just been compiled.
    void keepImage(const QByteArray &code)
    {
        const std::optional<QByteArray> image = memory.image();
        if (!image)
            return;
        if (imagesBytes > kImagesBytesMax) {
            images.clear();
            imagesBytes = 0;
        }
        imagesBytes += code.size() + image->size();
        images.insert(code, *image);
    }

    LuaSandbox *user = nullptr;
    LuaMemory memory;
    lua_State *lua;
    QByteArray emptyImage;                ///< Has only the libraries.
    QHash<QByteArray, QByteArray> images; ///< By the code whose function is on their stack.
    qsizetype imagesBytes = 0;
};

LuaSandbox::LuaSandbox(ScriptBudget &budget, void *owner)
    : m_budget(budget)
    , m_owner(owner)
    , m_interpreter(Interpreter::borrow())
    , m_chargedUs(processorTimeUs())
    , m_checkAtUs(base::monotonicUs() + budget.timeUsLeft)
{
    m_interpreter->user = this;
}

LuaSandbox::~LuaSandbox()
{
    chargeTime();
    m_budget.bytesLeft += m_budget.collectsGarbage ? m_usedBytes : 0;
    m_interpreter->memory.restore({});
    const std::scoped_lock lock(Interpreter::pool().mutex);
    Interpreter::pool().idle.push_back(std::move(m_interpreter));
}

LuaSandbox &LuaSandbox::of(lua_State *lua)
{
    void *interpreter = nullptr;
    lua_getallocf(lua, &interpreter);
    return *static_cast<Interpreter *>(interpreter)->user;
}

const char *LuaSandbox::run(const QByteArray &code, Function *main)
{
    if (setjmp(m_exit) == 0)
        start(code, main);
    return m_stopReason;
}

void LuaSandbox::start(const QByteArray &code, Function *main)
{
    Interpreter &interpreter = *m_interpreter;
    lua_State *const lua = interpreter.lua;
    const auto compiled = interpreter.images.constFind(code);
    const bool isNew = compiled == interpreter.images.constEnd();
    interpreter.memory.restore(isNew ? interpreter.emptyImage : *compiled);
    if (isNew && compile(lua, code, "@user_script"))
        interpreter.keepImage(code);
    lua_pushcfunction(lua, main);
    lua_insert(lua, -2);
    lua_call(lua, 1, 0);
}

bool LuaSandbox::compile(lua_State *lua, QByteArrayView code, const char *name)
{
    UnreadCode unread{code};
    return lua_load(lua, readCode, &unread, name) == 0;
}

void *LuaSandbox::allocate(std::size_t bytes)
{
    step();
    const auto size = static_cast<qsizetype>(bytes);
    const qsizetype growthBytes = std::max<qsizetype>(m_usedBytes + size - m_reservedBytes, 0);
    const bool fits =
        std::cmp_less_equal(bytes, std::min(m_budget.blockBytesMax, m_budget.bytesLeft)) &&
        (!m_budget.reserve || growthBytes == 0 || m_budget.reserve(growthBytes));
    LuaMemory &memory = m_interpreter->memory;
    void *const block = !fits                      ? nullptr
                        : m_budget.collectsGarbage ? memory.allocateLoose(bytes)
                                                   : memory.allocate(bytes);
    if (block == nullptr)
        stop(kTooMuchMemory);
    m_budget.bytesLeft -= size;
    m_usedBytes += size;
    m_reservedBytes += growthBytes;
    // A hundred instructions can make a lot of garbage.
    if (m_budget.collectsGarbage && m_usedBytes >= m_collectAtBytes)
        lua_sethook(m_interpreter->lua, onStep, LUA_MASKCOUNT | LUA_MASKCALL, 1);
    return block;
}

void LuaSandbox::free(void *block)
{
    if (!m_budget.collectsGarbage)
        return;
    const auto size = static_cast<qsizetype>(m_interpreter->memory.free(block));
    m_budget.bytesLeft += size;
    m_usedBytes -= size;
}

/// Between two instructions, Lua can reach all that is in use. The parser never runs there.
void LuaSandbox::collectIfDue(lua_State *lua)
{
    constexpr qsizetype kGarbageBytesMin = qsizetype{4} << 20;
    if (!m_budget.collectsGarbage || m_usedBytes < m_collectAtBytes)
        return;
    m_collectAtBytes = std::numeric_limits<qsizetype>::max();
    lua_gc(lua, LUA_GCCOLLECT, 0);
    lua_gc(lua, LUA_GCSTOP, 0);
    m_collectAtBytes =
        m_usedBytes + std::min(std::max(m_usedBytes, kGarbageBytesMin), m_budget.bytesLeft / 2);
    for (lua_State *const each : {lua, m_interpreter->lua})
        lua_sethook(each, onStep, LUA_MASKCOUNT | LUA_MASKCALL, kInstructionsPerStep);
}

void LuaSandbox::chargeTime()
{
    const qint64 nowUs = processorTimeUs();
    m_budget.timeUsLeft -= nowUs - std::exchange(m_chargedUs, nowUs);
}

qint64 LuaSandbox::usedUs()
{
    chargeTime();
    return m_chargedUs - m_beganUs;
}

/// The processor time needs a system call, so it is read only when the budget could be used up.
void LuaSandbox::step()
{
    const qint64 nowUs = base::monotonicUs();
    if (nowUs < m_checkAtUs)
        return;
    chargeTime();
    m_checkAtUs = nowUs + m_budget.timeUsLeft;
    if (m_budget.timeUsLeft <= 0)
        stop(kTooLong);
}

void LuaSandbox::stop(const char *why)
{
    m_stopReason = why;
    std::longjmp(m_exit, 1);
}

} // namespace dynakv::redis
