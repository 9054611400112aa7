// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/value_previews.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/widgets/display_text.h"
#include "shared/client/rest_client.h"
#include "shared/client/rows.h"

#include <algorithm>

namespace dynakv::admin {

constexpr qsizetype kWantedMax = 100; ///< More than the rows of a screen.
constexpr qsizetype kRequestsMax = 2;

ValuePreviews::ValuePreviews(client::RestClient &client)
    : QObject(&client)
    , m_client(client)
{
}

ValuePreview ValuePreviews::of(const base::api::KeyEntry &entry)
{
    const Known *const known = m_known.object(entry.key);
    if ((!known || known->version != entry.version) && !m_loading.contains(entry.key)) {
        m_wanted.removeIf([&entry](const auto &each) { return each.key == entry.key; });
        m_wanted = m_wanted.mid(m_wanted.size() - kWantedMax) << entry;
        QMetaObject::invokeMethod(this, &ValuePreviews::loadNext, Qt::QueuedConnection);
    }
    if (entry.size > kValueBytesMax && (!known || known->preview.text.isEmpty()))
        return {.text = displaySize(entry.size),
                .kind = known ? known->preview.kind : std::nullopt};
    return known ? known->preview : ValuePreview();
}

void ValuePreviews::loadNext()
{
    if (m_wanted.isEmpty() || m_loading.size() >= kRequestsMax)
        return;
    const base::api::KeyEntry entry = m_wanted.takeLast();
    m_loading += entry.key;
    const Place place = Place::of(entry.key);
    if (entry.size > kValueBytesMax)
        return countRows(entry);
    m_client.get(entry.key, this,
                 [this, entry, place](const client::Result<client::Value> &answer) {
                     if (!answer.ok())
                         return finish(entry, answer.hasStatus(404) ? std::optional(ValuePreview())
                                                                    : std::nullopt);
                     if (text::collectionKindOf(answer.value->contentType) ==
                         text::Collection::Kind::Stream)
                         return countRows(entry);
                     ValuePreview preview = previewOf(*answer.value);
                     preview.kind = keyKindOf(place, answer.value->contentType);
                     finish(entry, preview);
                 });
}

void ValuePreviews::countRows(const base::api::KeyEntry &entry)
{
    m_client.send(client::rowsRequest(entry.key, 0, 0), client::readRows, this,
                  [this, entry](const auto &answer) {
                      const Place place = Place::of(entry.key);
                      if (!answer.value)
                          return findKind(entry, keyKindsIn(place));
                      ValuePreview preview =
                          previewOf(answer.value->rows.kind, answer.value->count);
                      preview.kind = keyKindOf(place, text::contentTypeOf(answer.value->rows.kind));
                      finish(entry, preview);
                  });
}

/// Asks for one of \a kinds after the other, so that a large value stays on the nodes.
void ValuePreviews::findKind(const base::api::KeyEntry &entry, std::vector<KeyKind> kinds)
{
    // Backwards from the key, it is the only one with this prefix.
    const client::ListQuery query{.prefix = entry.key,
                                  .from = entry.key,
                                  .isReverse = true,
                                  .kind = parameterOf(kinds.front())};
    m_client.keys(query, this,
                  [this, entry, rest = std::move(kinds)](
                      const client::Result<base::api::KeyPage> &answer) mutable {
                      if (!answer.ok())
                          return finish(entry, std::nullopt);
                      if (!answer.value->keys.empty())
                          return finish(entry, ValuePreview{.kind = rest.front()});
                      rest.erase(rest.begin());
                      if (rest.empty())
                          return finish(entry, ValuePreview());
                      findKind(entry, std::move(rest));
                  });
}

/// Without a \a preview the request has failed, and the next refresh of the list asks again.
void ValuePreviews::finish(const base::api::KeyEntry &entry,
                           const std::optional<ValuePreview> &preview)
{
    m_loading -= entry.key;
    if (!preview)
        return m_wanted.clear();
    m_known.insert(entry.key, new Known{entry.version, *preview});
    Q_EMIT loaded();
    loadNext();
}

} // namespace dynakv::admin
