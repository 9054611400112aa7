// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/locks/process_group.h"

#include "clients/cli/without_glib.h"

#include <QProcess>

#include <windows.h>

namespace dynakv::cli {

struct ProcessGroup::Impl
{
    HANDLE job = ::CreateJobObjectW(nullptr, nullptr);
    PROCESS_INFORMATION *process = nullptr; ///< Belongs to the QProcess.
};

ProcessGroup::ProcessGroup()
    : m_impl(std::make_unique<Impl>())
{
}

ProcessGroup::~ProcessGroup()
{
    if (m_impl->job)
        ::CloseHandle(m_impl->job);
}

base::Result<void> ProcessGroup::start(QProcess &command)
{
    // The command must be in the job before it can start other processes.
    command.setCreateProcessArgumentsModifier([this](QProcess::CreateProcessArguments *arguments) {
        arguments->flags |= CREATE_SUSPENDED;
        m_impl->process = arguments->processInformation;
    });
    command.start();
    if (!command.waitForStarted())
        return base::Error{base::ErrorCode::Io, command.errorString().toUtf8()};
    JOBOBJECT_EXTENDED_LIMIT_INFORMATION limits = {};
    limits.BasicLimitInformation.LimitFlags = JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE;
    if (!::SetInformationJobObject(m_impl->job, JobObjectExtendedLimitInformation, &limits,
                                   sizeof(limits)) ||
        !::AssignProcessToJobObject(m_impl->job, m_impl->process->hProcess)) {
        command.kill();
        return base::Error{base::ErrorCode::Io, "Windows refused to put it into a job object"};
    }
    ::ResumeThread(m_impl->process->hThread);
    return {};
}

void ProcessGroup::terminate() {}

bool ProcessGroup::wasTerminated()
{
    return false;
}

void ProcessGroup::kill()
{
    ::TerminateJobObject(m_impl->job, 1);
}

void ProcessGroup::release()
{
    JOBOBJECT_EXTENDED_LIMIT_INFORMATION limits = {};
    ::SetInformationJobObject(m_impl->job, JobObjectExtendedLimitInformation, &limits,
                              sizeof(limits));
}

bool ProcessGroup::isEmpty() const
{
    JOBOBJECT_BASIC_ACCOUNTING_INFORMATION counts = {};
    ::QueryInformationJobObject(m_impl->job, JobObjectBasicAccountingInformation, &counts,
                                sizeof(counts), nullptr);
    return counts.ActiveProcesses == 0;
}

void ProcessGroup::undoSuspend() const {}

void ProcessGroup::reapOrphans(const QProcess &) const {}

void ProcessGroup::passOnInterrupt(const QProcess &) const {}

int exitCodeOf(const QProcess &command)
{
    return command.exitCode();
}

base::Result<int> becomeProgram(const QStringList &words,
                                const std::map<QByteArray, QByteArray> &variables)
{
    restoreEnvironment();
    QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
    for (const auto &[name, value] : variables)
        environment.insert(QString::fromUtf8(name), QString::fromUtf8(value));
    QProcess program;
    program.setProgram(words.first());
    program.setArguments(words.mid(1));
    program.setProcessEnvironment(environment);
    program.setProcessChannelMode(QProcess::ForwardedChannels);
    program.setInputChannelMode(QProcess::ForwardedInputChannel);
    ProcessGroup group;
    if (const auto started = group.start(program); !started)
        return started.error();
    // The program gets Ctrl-C from the console too, and decides when to end.
    ::SetConsoleCtrlHandler(nullptr, TRUE);
    program.waitForFinished(-1);
    return exitCodeOf(program);
}

void setShellLine(QProcess &command, const QString &line)
{
    command.setProgram(qEnvironmentVariable("ComSpec", QStringLiteral("cmd.exe")));
    command.setNativeArguments(QStringLiteral("/d /s /c \"%1\"").arg(line));
}

qint64 sinceBootMs()
{
    return static_cast<qint64>(::GetTickCount64());
}

} // namespace dynakv::cli
