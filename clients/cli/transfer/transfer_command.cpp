// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/transfer/transfer_command.h"

#include "clients/cli/output.h"

#include <QCoreApplication>

namespace dynakv::cli {

TransferCommand::TransferCommand(TransferOptions options, QByteArray verb)
    : m_options(std::move(options))
    , m_meter(std::move(verb), console::isTerminal(stderr))
    , m_showsProgress(m_options.showsProgress || console::isTerminal(stderr))
{
    m_elapsed.start();
}

ExitCode TransferCommand::run()
{
    if (!m_isOver)
        QCoreApplication::exec();
    return m_code;
}

void TransferCommand::onSignal(const std::function<void()> &stop)
{
    m_signals = std::make_unique<console::StopSignals>();
    connect(m_signals.get(), &console::StopSignals::stopRequested, this, stop);
}

void TransferCommand::showProgress(qint64 done, qint64 total)
{
    if (!m_showsProgress || m_isOver)
        return;
    if (const auto line = m_meter.update(done, total, elapsedMs()))
        std::fputs(line->constData(), stderr);
}

void TransferCommand::print(const QByteArray &line)
{
    std::fputs(m_meter.end().constData(), stderr);
    printNote(line);
}

void TransferCommand::end(ExitCode code, const QByteArray &line)
{
    if (m_isOver)
        return;
    if (!line.isEmpty())
        print(line);
    m_isOver = true;
    m_code = code;
    QCoreApplication::exit();
}

} // namespace dynakv::cli
