// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/key_filter.h"

#include "admin-gui/widgets/display_text.h"
#include "shared/text/search_text.h"

#include <QStringList>

#include <algorithm>

namespace dynakv::admin {
namespace {

bool matchesPattern(const QByteArray &name, const QByteArrayList &parts)
{
    if (!name.startsWith(parts.first()))
        return false;
    qsizetype end = parts.first().size();
    for (const QByteArray &part : parts.sliced(1, parts.size() - 2)) {
        const qsizetype at = part.isEmpty() ? end : name.indexOf(part, end);
        if (at < 0)
            return false;
        end = at + part.size();
    }
    return name.sliced(end).endsWith(parts.last());
}

} // namespace

KeyFilter::KeyFilter(const Place &place)
    : m_place(place)
    , m_parts(1)
{
}

KeyFilter KeyFilter::under(const QByteArray &prefix)
{
    KeyFilter filter(Place::of(prefix));
    filter.m_parts = {filter.m_place.nameOf(prefix)};
    return filter;
}

std::optional<KeyFilter> KeyFilter::parse(const Place &place, const QString &typed)
{
    QByteArrayList parts;
    for (const QString &each : typed.split(u'*')) {
        const auto part = keyFromDisplay(each);
        if (!part)
            return std::nullopt;
        parts += *part;
    }
    KeyFilter filter = under(place.keyOf(parts.takeFirst()));
    filter.m_parts += parts;
    return filter;
}

KeyFilter KeyFilter::anywhere() const
{
    KeyFilter filter = *this;
    filter.m_isAnywhere = !isPattern() && !isEmpty();
    return filter;
}

QString KeyFilter::typed() const
{
    QStringList parts;
    for (const QByteArray &part : m_parts)
        parts += displayKey(part).replace(u'*', QLatin1String("\\x2a"));
    return parts.join(u'*');
}

QString KeyFilter::description() const
{
    if (m_isAnywhere)
        return tr("*%1* in any case").arg(typed());
    return isPattern() ? typed() : QString(typed() + u'*');
}

client::ListQuery KeyFilter::query() const
{
    if (m_isAnywhere)
        return {.prefix = m_place.prefix(), .search = text()};
    const QByteArrayList rest = m_parts.sliced(1);
    return {.prefix = typedKey(), .search = rest.join().isEmpty() ? QByteArray() : rest.join('*')};
}

bool KeyFilter::matches(const QByteArray &key) const
{
    if (!m_place.contains(key))
        return false;
    const QByteArray name = m_place.nameOf(key);
    if (m_isAnywhere)
        return text::foldedForSearch(name).contains(text::foldedForSearch(text()));
    return isPattern() ? matchesPattern(name, m_parts) : name.startsWith(m_parts.first());
}

} // namespace dynakv::admin
