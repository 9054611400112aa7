// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/dialogs/key_job.h"

#include "admin-gui/dialogs/question_dialog.h"
#include "admin-gui/models/display_text.h"
#include "admin-gui/session/session.h"

#include <QTimer>

namespace dynakv::admin {

KeyJob::KeyJob(QWidget *parent, const QString &title, Source source, Step step, Done done,
               QString ifStopped)
    : QProgressDialog(title, tr("Stop"), 0, 0, parent)
    , m_source(std::move(source))
    , m_step(std::move(step))
    , m_done(std::move(done))
    , m_ifStopped(std::move(ifStopped))
{
    setWindowTitle(title);
    setMinimumWidth(360);
    QDialog::open();
    proceed({});
}

void KeyJob::expect(const std::vector<KeyRange> &ranges)
{
    for (const KeyRange &range : ranges) {
        m_total += range.count;
        m_isTotalEstimated |= range.isEstimated;
    }
}

void KeyJob::proceed(const QByteArray &error)
{
    const bool isStep = !m_items.empty();
    const Next next = [this, isStep](const QByteArray &result) {
        QTimer::singleShot(0, this, [=, this] {
            if (isStep && result.isEmpty()) {
                m_items.pop_front();
                ++m_count;
            }
            proceed(result);
        });
    };
    if (m_count > 0 && m_total > 0)
        setLabelText(tr("%1: %2 of %3")
                         .arg(windowTitle(), displayCount(m_count),
                              displayKeyCount(std::max(m_count, m_total), m_isTotalEstimated)));
    const bool mayGoOn = error.isEmpty() && isVisible();
    if (mayGoOn && isStep)
        return m_step(m_items.front(), next);
    if (mayGoOn && m_source(m_items, next))
        return;
    hide();
    deleteLater();
    const QString key =
        isStep ? tr("“%1”: ").arg(displayKey(m_items.front().entry.key)) : QString();
    if (!mayGoOn) {
        const QString title =
            !m_ifStopped.isEmpty() ? m_ifStopped
            : m_count == 0         ? tr("%1: stopped").arg(windowTitle())
                           : tr("Stopped. Keys or folders done: %1").arg(displayCount(m_count));
        showText(parentWidget(), title,
                 !error.isEmpty()        ? key + displaySentence(error)
                 : m_ifStopped.isEmpty() ? tr("The remaining keys were not changed.")
                                         : tr("You stopped it."));
    }
    m_done(m_count, mayGoOn);
}

KeyJob::Source KeyJob::valuesOf(Session &session, std::vector<KeyRange> ranges,
                                std::shared_ptr<transfer::Coverage> coverage)
{
    return [&session, all = std::move(ranges), coverage = std::move(coverage), at = std::size_t(0),
            after = QByteArray()](Items &items, const Next &next) mutable {
        if (at == all.size())
            return false;
        const auto done = [&, next](const client::Result<client::ValuePage> &page) {
            if (!page.ok())
                return next(page.failure.message);
            if (coverage)
                coverage->add(page.value->coverage);
            for (const client::ListedValue &each : page.value->keys)
                if (all[at].isFolder() || each.entry.key == all[at].name)
                    items.push_back(each);
            after = all[at].isFolder() ? page.value->next : QByteArray();
            if (after.isEmpty())
                ++at;
            next({});
        };
        const client::ListQuery query{all[at].name, {}, after, all[at].isFolder() ? 500 : 1};
        if (coverage)
            session.client()->valuesOfMajority(query, &session, done);
        else
            session.client()->values(query, &session, done);
        return true;
    };
}

} // namespace dynakv::admin
