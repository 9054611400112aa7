// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_filter.h"
#include "admin-gui/connection/key_rows.h"

#include <QTimer>

namespace dynakv::admin {

/// Finds a few keys for a typed text: first those of one place that begin with it, and then those
/// of all places that contain it or match its pattern.
class KeySuggestions final : public QObject
{
    Q_OBJECT
public:
    static constexpr qsizetype kKeysMax = 20;
    /// A typed letter must not make a node read millions of keys.
    static constexpr qint64 kSearchedMax = 100'000;

    /// Borrows \a source, which must outlive this object.
    KeySuggestions(KeySource &source, QObject *parent);

    /// Drops the keys, and begins to look when the user pauses.
    void find(const Place &place, const QString &typed);
    [[nodiscard]] const QByteArrayList &keys() const { return m_keys; }
    /// Returns why keys may be missing. Empty if none are, or if the search still runs.
    [[nodiscard]] const QString &remark() const { return m_remark; }

Q_SIGNALS:
    /// There are more keys at the end of keys(), or a remark.
    void grew();

private:
    void ask(const client::ListQuery &query);
    void take(const client::ListQuery &query, const base::api::KeyPage &page);

    KeySource &m_source;
    QTimer m_pause;
    KeyFilter m_filter;
    QByteArrayList m_keys;
    QString m_remark;
    qint64 m_searched = 0;
    quint64 m_generation = 0;
};

} // namespace dynakv::admin
