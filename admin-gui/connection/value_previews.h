// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/value_preview.h"

#include <QCache>
#include <QObject>
#include <QSet>

namespace dynakv::client {
class RestClient;
}

namespace dynakv::admin {

/// Loads the previews of the rows that a list paints, a few at a time, and keeps the latest ones.
class ValuePreviews final : public QObject
{
    Q_OBJECT
public:
    /// Larger values are not loaded for a list. Their preview is their size and kind.
    static constexpr qint64 kValueBytesMax = qint64{256} << 10;

    /// Borrows \a client, which must outlive this object.
    explicit ValuePreviews(client::RestClient &client);

    /// Returns what is known of the value. If that is not this version, loads it and emits
    /// loaded().
    ValuePreview of(const base::api::KeyEntry &entry);

Q_SIGNALS:
    void loaded();

private:
    struct Known
    {
        QByteArray version = {};
        ValuePreview preview = {};
    };

    void loadNext();
    void countRows(const base::api::KeyEntry &entry);
    void findKind(const base::api::KeyEntry &entry, std::vector<KeyKind> kinds);
    void finish(const base::api::KeyEntry &entry, const std::optional<ValuePreview> &preview);

    client::RestClient &m_client;
    QCache<QByteArray, Known> m_known{2000};
    QList<base::api::KeyEntry> m_wanted; ///< The last one was painted last.
    QSet<QByteArray> m_loading;
};

} // namespace dynakv::admin
