// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_suggestions.h"

#include "admin-gui/widgets/display_text.h"

namespace dynakv::admin {

KeySuggestions::KeySuggestions(KeySource &source, QObject *parent)
    : QObject(parent)
    , m_source(source)
{
    constexpr int pauseMs = 150;
    m_pause.setSingleShot(true);
    m_pause.setInterval(pauseMs);
    connect(&m_pause, &QTimer::timeout, this,
            [this] { ask({.prefix = m_filter.typedKey(), .limit = kKeysMax}); });
}

void KeySuggestions::find(const Place &place, const QString &typed)
{
    ++m_generation;
    m_pause.stop();
    m_keys.clear();
    m_remark.clear();
    m_searched = 0;
    m_filter = KeyFilter::parse(place, typed).value_or(KeyFilter());
    if (!m_filter.isEmpty())
        m_pause.start();
}

void KeySuggestions::ask(const client::ListQuery &query)
{
    m_source.fetchKeys(
        query, this,
        [this, query, generation = m_generation](const client::Result<base::api::KeyPage> &answer) {
            if (generation != m_generation)
                return;
            if (answer.ok())
                take(query, *answer.value);
            else
                m_remark = displaySentence(answer.failure.message);
            Q_EMIT grew();
        });
}

void KeySuggestions::take(const client::ListQuery &query, const base::api::KeyPage &page)
{
    const KeyFilter names = m_filter.anywhere();
    for (const base::api::KeyEntry &entry : page.keys) {
        const QByteArray moved = names.place().keyOf(Place::of(entry.key).nameOf(entry.key));
        if (m_keys.size() < kKeysMax && names.matches(moved) && !m_keys.contains(entry.key))
            m_keys += entry.key;
    }
    m_searched += page.searched;
    if (m_keys.size() == kKeysMax) {
        m_remark = tr("These are the first %1.").arg(displayKeyCount(kKeysMax));
    } else if (query.search.isEmpty()) {
        ask({.limit = 1000, .search = m_filter.text()});
    } else if (!page.next.isEmpty() && m_searched >= kSearchedMax) {
        m_remark =
            tr("Only %1 were searched. The filter searches all.").arg(displayKeyCount(m_searched));
    } else if (!page.next.isEmpty()) {
        client::ListQuery next = query;
        next.after = page.next;
        ask(next);
    }
}

} // namespace dynakv::admin
