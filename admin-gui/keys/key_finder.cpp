// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_finder.h"

#include "admin-gui/widgets/display_text.h"

#include <utility>

namespace dynakv::admin {

KeyFinder::KeyFinder(KeySource &source)
    : m_source(source)
    , m_list(m_source)
    , m_folders(m_source)
    , m_sorted(m_source)
{
    for (KeyRows *model : std::initializer_list<KeyRows *>{&m_list, &m_folders, &m_sorted}) {
        connect(model, &KeyRows::failed, this, [this](const QString &why) {
            m_failure = why;
            Q_EMIT changed();
        });
        connect(model, &KeyRows::progressed, this, [this, model] {
            if (model == m_rows)
                handleProgress();
        });
    }
}

void KeyFinder::start()
{
    m_isConnected = true;
    m_source.reset();
    m_source.count();
}

void KeyFinder::stop()
{
    m_isConnected = false;
    m_kind.reset();
    m_looking.reset();
    m_source.reset();
    m_rows->clear();
}

void KeyFinder::use(Form form, KeyRows &rows)
{
    m_failure.clear();
    m_deletedKey.clear();
    m_looking.reset();
    m_otherPlaces.clear();
    m_hasAskedHistory = m_maySearch = false;
    m_form = form;
    std::exchange(m_rows, &rows)->clear();
}

void KeyFinder::show(const KeySelector &selector)
{
    m_selector = selector;
    if (m_delimiter.isEmpty() || m_selector.isSearch()) {
        use(Form::List, m_list);
        return m_list.select(m_selector);
    }
    use(Form::Folders, m_folders);
    m_folders.setDelimiter(m_delimiter);
    m_folders.setPrefix(m_selector.query().prefix);
}

void KeyFinder::find(const KeyFilter &filter, const QByteArray &delimiter)
{
    if (!m_isConnected)
        return;
    m_typed = filter;
    m_delimiter = delimiter;
    if (const auto kinds = keyKindsIn(filter.place());
        m_kind && std::ranges::find(kinds, *m_kind) == kinds.end())
        m_kind.reset();
    show({.names = m_typed, .kind = m_kind});
    m_maySearch = m_typed.anywhere() != m_typed;
}

void KeyFinder::searchInNames()
{
    show({.names = m_typed.anywhere(), .kind = m_selector.kind});
}

void KeyFinder::searchInValues()
{
    show({KeyFilter(m_typed.place()), m_typed.text(), m_selector.kind});
}

bool KeyFinder::sortBy(KeyRows::Column column, const std::optional<QByteArray> &folder)
{
    // Users look for the largest and the newest keys, and the names are in order already.
    const bool beginsAscending = column == KeyRows::ValueColumn || column == KeyRows::ExpiresColumn;
    const bool isAgain = m_form == Form::Sorted && m_sorted.column() == column;
    if (isAgain && (m_sorted.order() == Qt::AscendingOrder) != beginsAscending)
        return false;
    if (!m_isConnected)
        return true;
    const KeySelector sortedKeys = folder ? KeySelector{KeyFilter::under(*folder)} : selector();
    use(Form::Sorted, m_sorted);
    m_sorted.load(sortedKeys, column,
                  beginsAscending != isAgain ? Qt::AscendingOrder : Qt::DescendingOrder);
    return true;
}

void KeyFinder::endSort()
{
    show(m_selector);
}

bool KeyFinder::repeat()
{
    if (m_form == Form::Sorted)
        m_sorted.reload();
    else if (m_selector.isSearch())
        show(m_selector);
    else
        return false;
    return true;
}

const KeySelector &KeyFinder::selector() const
{
    return m_form == Form::Sorted ? m_sorted.selector() : m_selector;
}

void KeyFinder::handleProgress()
{
    if (hasFoundNothing() && m_maySearch)
        return searchInNames();
    m_maySearch = m_maySearch && m_rows->rowCount() == 0;
    if (m_rows->hasAnswer() && !m_rows->isOutdated())
        m_failure.clear();
    if (hasFoundNothing() && m_selector.names.isAnywhere() && m_selector.isByNameOnly() &&
        !std::exchange(m_hasAskedHistory, true))
        Q_EMIT nothingFound(m_typed.typedKey());
    if (hasFoundNothing() && !m_typed.isEmpty() && m_selector.isByNameOnly() && !m_looking)
        lookElsewhere();
    Q_EMIT changed();
}

void KeyFinder::lookElsewhere()
{
    constexpr int kPagesMax = 10;
    m_looking = std::make_unique<QObject>();
    for (const Place &place : Place::all()) {
        const auto filter = KeyFilter::parse(place, m_typed.typed());
        if (!filter || place == m_typed.place() ||
            (place.isDatabase() && !m_source.databases().contains(place)))
            continue;
        lookIn(*filter, {}, kPagesMax);
        if (filter->anywhere() != *filter)
            lookIn(filter->anywhere(), {}, kPagesMax);
    }
}

void KeyFinder::lookIn(const KeyFilter &filter, const QByteArray &after, int pagesLeft)
{
    client::ListQuery query = filter.query();
    query.after = after;
    query.isShown = true;
    m_source.fetchKeys(query, m_looking.get(),
                       [=, this](const client::Result<base::api::KeyPage> &page) {
                           if (!page.value)
                               return;
                           if (std::ranges::any_of(page.value->keys, [&filter](const auto &entry) {
                                   return filter.matches(entry.key);
                               })) {
                               m_otherPlaces.insert(filter.place());
                               Q_EMIT changed();
                           } else if (!page.value->next.isEmpty() && pagesLeft > 1) {
                               lookIn(filter, page.value->next, pagesLeft - 1);
                           }
                       });
}

void KeyFinder::setDeletedKey(const QByteArray &typedKey, const QByteArray &key,
                              const QString &when)
{
    if (typedKey != m_typed.typedKey() || !m_hasAskedHistory)
        return;
    m_deletedKey = key;
    m_deletedWhen = when;
    Q_EMIT changed();
}

bool KeyFinder::hasFoundNothing() const
{
    return m_rows->rowCount() == 0 && m_rows->hasAnswer() &&
           (!m_list.isSearch() || m_list.isComplete());
}

std::optional<KeyFinder::Notice> KeyFinder::notice() const
{
    if (hasFoundNothing())
        return noticeWithoutMatches();
    if (m_rows->rowCount() > 0 || m_failure.isEmpty())
        return std::nullopt;
    return Notice{"warning",
                  m_form == Form::Sorted ? tr("The keys could not be sorted")
                                         : tr("The keys could not be read"),
                  m_failure, Notice::Action::Retry};
}

KeyFinder::Notice KeyFinder::noticeWithoutMatches() const
{
    using enum Notice::Action;
    const QString typedText = m_typed.typed();
    const QString where = m_typed.place().isDatabase() || !m_source.databases().empty()
                              ? tr(" in “%1”").arg(m_typed.place().title())
                              : QString();
    if (m_isStale || m_rows->partitionsUnread() > 0)
        return {"warning", m_typed.isEmpty() ? tr("No keys on the nodes that are up")
                                             : tr("No matches on the nodes that are up")};
    if (m_selector.kind)
        return {"search", tr("No such key"),
                tr("No key of the kind “%1” was found%2.").arg(titleOf(*m_selector.kind), where)};
    if (m_typed.isEmpty())
        return {"empty", tr("No keys yet"),
                tr("New keys appear here as soon as a client writes them."), Create};
    if (!m_selector.inValues.isEmpty())
        return {"search", tr("No such value"),
                tr("No value%2 contains “%1”.").arg(typedText, where)};
    if (!m_deletedKey.isEmpty())
        return {"history", tr("This key was deleted"),
                tr("“%1” was deleted %2. Its history can bring it back.")
                    .arg(displayName(m_deletedKey), m_deletedWhen),
                History};
    const QString text = tr("No key%2 matches “%1”.").arg(typedText, where);
    QStringList others;
    for (const Place &place : m_otherPlaces)
        others += tr("“%1”").arg(place.title());
    if (!others.isEmpty())
        return {"search", tr("Not here"),
                tr("%1 There are matches in %2.").arg(text, others.join(QLatin1String(", "))),
                Elsewhere};
    if (m_typed.isPattern())
        return {"search", tr("No such key"),
                tr("%1 A pattern must match the whole name, in the same case.").arg(text)};
    return {"search", tr("No such key"), text, Create};
}

} // namespace dynakv::admin
