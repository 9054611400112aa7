// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/console/stop_signals.h"

#include <QSocketNotifier>

#include <array>
#include <cerrno>
#include <csignal>

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

namespace dynakv::console {
namespace {

constexpr std::array kSignals{SIGTERM, SIGINT, SIGHUP};

// A signal handler can safely use only simple variables such as these.
int g_writeEnd = -1;
volatile std::sig_atomic_t g_firstSignal = 0;

[[noreturn]] void dieOfInterrupt()
{
    std::signal(SIGINT, SIG_DFL);
    std::raise(SIGINT);
    ::_exit(128 + SIGINT); // The first process of a container survives the signal.
}

extern "C" void handleStopSignal(int number)
{
    // The other signals often come twice, for example from `timeout` or a closed terminal.
    if (g_firstSignal != 0 && number == SIGINT)
        dieOfInterrupt();
    if (g_firstSignal == 0)
        g_firstSignal = number;
    const int savedErrno = errno;
    const char byte = 1;
    (void)!::write(g_writeEnd, &byte, 1);
    errno = savedErrno;
}

} // namespace

/// The self-pipe trick (Bernstein): the handler writes a byte, the event loop reads it.
class StopSignals::Impl
{
public:
    explicit Impl(StopSignals *owner)
    {
        if (::pipe(m_ends.data()) != 0)
            qFatal("dynakvd: cannot create a pipe for signals: out of file descriptors");
        for (const int end : m_ends) {
            ::fcntl(end, F_SETFD, FD_CLOEXEC);
            ::fcntl(end, F_SETFL, O_NONBLOCK);
        }
        g_writeEnd = m_ends[1];
        g_firstSignal = 0;
        m_notifier = std::make_unique<QSocketNotifier>(m_ends[0], QSocketNotifier::Read);
        QObject::connect(m_notifier.get(), &QSocketNotifier::activated, owner, [this, owner] {
            m_notifier->setEnabled(false);
            Q_EMIT owner->stopRequested();
        });
        struct sigaction action = {};
        action.sa_handler = handleStopSignal;
        sigemptyset(&action.sa_mask);
        action.sa_flags = SA_RESTART | SA_NODEFER; // The handler may raise its own signal.
        for (std::size_t i = 0; i < kSignals.size(); ++i) {
            ::sigaction(kSignals[i], nullptr, &m_previous[i]);
            if (kSignals[i] != SIGHUP || m_previous[i].sa_handler != SIG_IGN)
                ::sigaction(kSignals[i], &action, nullptr);
        }
    }

    ~Impl()
    {
        for (std::size_t i = 0; i < kSignals.size(); ++i)
            ::sigaction(kSignals[i], &m_previous[i], nullptr);
        m_notifier.reset();
        g_writeEnd = -1;
        for (const int end : m_ends)
            ::close(end);
    }

    Q_DISABLE_COPY_MOVE(Impl)

private:
    std::array<int, 2> m_ends = {-1, -1};
    std::array<struct sigaction, kSignals.size()> m_previous = {};
    std::unique_ptr<QSocketNotifier> m_notifier;
};

StopSignals::StopSignals(QObject *parent)
    : QObject(parent)
    , m_impl(std::make_unique<Impl>(this))
{
}

StopSignals::~StopSignals() = default;

void StopSignals::endFirstProcessToo()
{
    if (::getpid() != 1)
        return;
    for (const int number : kSignals) {
        if (std::signal(number, [](int received) { ::_exit(128 + received); }) == SIG_IGN)
            std::signal(number, SIG_IGN);
    }
}

bool StopSignals::waitForInput(QDeadlineTimer deadline)
{
    constexpr int kLookMs = 200; // The signal may go to another thread.
    pollfd input = {STDIN_FILENO, POLLIN, 0};
    while (g_firstSignal == 0 && !deadline.hasExpired()) {
        if (const int ready = ::poll(&input, 1, kLookMs);
            ready > 0 || (ready < 0 && errno != EINTR))
            return true;
    }
    return false;
}

void StopSignals::passOnInterrupt()
{
    if (g_firstSignal == SIGINT)
        dieOfInterrupt();
}

} // namespace dynakv::console
