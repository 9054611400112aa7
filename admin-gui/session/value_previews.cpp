// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/session/value_previews.h"

#include "admin-gui/models/display_text.h"
#include "shared/client/rest_client.h"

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
    if (entry.size > kValueBytesMax)
        return {.text = displaySize(entry.size)};
    const Known *const known = m_known.object(entry.key);
    if ((!known || known->version != entry.version) && !m_loading.contains(entry.key)) {
        m_wanted.removeIf([&entry](const auto &each) { return each.key == entry.key; });
        m_wanted = m_wanted.mid(m_wanted.size() - kWantedMax) << entry;
        QMetaObject::invokeMethod(this, &ValuePreviews::loadNext, Qt::QueuedConnection);
    }
    return known ? known->preview : ValuePreview();
}

void ValuePreviews::loadNext()
{
    if (m_wanted.isEmpty() || m_loading.size() >= kRequestsMax)
        return;
    const base::api::KeyEntry entry = m_wanted.takeLast();
    m_loading += entry.key;
    m_client.get(entry.key, this, [this, entry](const client::Result<client::Value> &answer) {
        m_loading -= entry.key;
        // After another failure, the next refresh of the list asks again.
        const bool isGone = answer.hasStatus(404);
        if (!answer.ok() && !isGone)
            return m_wanted.clear();
        m_known.insert(entry.key, new Known{entry.version,
                                            isGone ? ValuePreview() : previewOf(*answer.value)});
        Q_EMIT loaded();
        loadNext();
    });
}

} // namespace dynakv::admin
