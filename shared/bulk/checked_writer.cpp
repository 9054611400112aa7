// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/checked_writer.h"

#include "shared/client/selection_reader.h"

#include <utility>

namespace dynakv::bulk {

CheckedWriter::CheckedWriter(client::RestClient &client, std::function<qint64()> wallMs)
    : m_client(client)
    , m_wallMs(std::move(wallMs))
{
}

void CheckedWriter::write(std::vector<Write> writes, Done done)
{
    m_writes = std::move(writes);
    m_done = std::move(done);
    m_error = {};
    m_round = 0;
    compare();
}

void CheckedWriter::stopWaiting()
{
    m_mayWait = false;
    if (m_writer && !m_pauseReason.isEmpty()) {
        m_writer->stop(m_pauseReason);
        settle();
    }
}

void CheckedWriter::compare()
{
    Page page{.isLast = true};
    m_open.clear();
    for (Write &each : m_writes) {
        if (each.fate == Fate::Unknown) {
            m_open.push_back(&each);
            page.add({each.key, each.value});
        }
    }
    if (m_open.empty())
        return QTimer::singleShot(0, this, &CheckedWriter::finish);
    auto *const planner = new Planner(
        m_client, {client::commonPrefix(m_open.front()->key, m_open.back()->key)},
        [page](const client::Callback<Page> &take) { take({page}); }, this);
    planner->next([this, planner](const client::Result<Page> &compared) {
        planner->deleteLater();
        if (compared.ok())
            return send(*compared.value);
        m_error.why = compared.failure.message;
        finish();
    });
}

void CheckedWriter::send(const Page &compared)
{
    std::vector<Change> changes;
    const std::vector<Write *> asked = std::exchange(m_open, {});
    for (std::size_t i = 0; i < asked.size(); ++i) {
        const Change &change = compared.changes[i];
        if (change.kind == Change::Kind::Unread) {
            m_error.why = change.fault.isEmpty() ? "this name is reserved" : change.fault;
            m_error.key = change.key;
            return finish();
        }
        if (change.kind == Change::Kind::Same) {
            asked[i]->fate = m_error.isInDoubt ? Fate::Written : Fate::Unneeded;
        } else if ((change.before ? change.before->version : QByteArray()) != asked[i]->version) {
            asked[i]->fate = Fate::Unexpected;
        } else {
            m_open.push_back(asked[i]);
            changes.push_back(change);
        }
    }
    m_failed.clear();
    m_pauseReason.clear();
    m_writer = new ChangeWriter(m_client, WriteMode::AsPlanned, m_wallMs);
    m_writer->setParent(this);
    connect(m_writer, &ChangeWriter::conflicted, this,
            [this](const QByteArray &key) { m_failed.insert(key); });
    connect(m_writer, &ChangeWriter::recordRefused, this,
            [this](qint64, const QByteArray &key, const QByteArray &why) {
                m_failed.insert(key);
                if (m_error.why.isEmpty())
                    m_error = {why, key, m_error.isInDoubt};
            });
    connect(m_writer, &ChangeWriter::paused, this, [this](const QByteArray &why) {
        m_pauseReason = why;
        if (!m_mayWait)
            m_writer->stop(why);
    });
    connect(m_writer, &ChangeWriter::progressed, this, &CheckedWriter::settle);
    m_writer->addAll(std::move(changes));
}

/// Ends a round when its writer is idle.
void CheckedWriter::settle()
{
    constexpr int kRoundsMax = 4; // A cluster notices a silent node in that time.
    if (!m_writer->isIdle())
        return;
    ChangeWriter *const writer = std::exchange(m_writer, nullptr);
    writer->disconnect(this);
    writer->deleteLater();
    for (std::size_t i = 0; std::cmp_less(i, writer->done()); ++i) {
        if (!m_failed.contains(m_open[i]->key))
            m_open[i]->fate = Fate::Written;
    }
    const bool hasStopped = !writer->stopReason().isEmpty();
    const bool isLastRound = ++m_round == kRoundsMax;
    m_error.isInDoubt |= hasStopped;
    if (m_error.why.isEmpty() && hasStopped) {
        if (!writer->isOutcomeUnknown() || isLastRound || !m_mayWait)
            m_error.why = writer->stopReason();
    } else if (m_error.why.isEmpty() && isLastRound && !m_failed.isEmpty()) {
        m_error.why = "the nodes do not agree on the versions of some keys";
    }
    if (m_error.why.isEmpty())
        compare();
    else
        finish();
}

void CheckedWriter::finish()
{
    m_error.isInDoubt &= !m_error.why.isEmpty();
    std::exchange(m_done, {})(std::exchange(m_writes, {}), std::exchange(m_error, {}));
}

} // namespace dynakv::bulk
