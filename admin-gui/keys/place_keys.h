// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_rows.h"
#include "admin-gui/connection/place.h"

#include <map>

namespace dynakv::admin {

/// A source whose listings stay in the place of their prefix. A node lists the Redis databases
/// among the REST keys, so this class skips them there. It also knows which databases have keys.
class PlaceKeys final : public QObject, public KeySource
{
    Q_OBJECT
public:
    using Databases = std::map<Place, base::api::PrefixEntry>;

    /// Borrows \a source, which must outlive this object.
    explicit PlaceKeys(KeySource &source);

    /// Asks which databases have keys, unless that request is under way. Emits counted() if it
    /// succeeds.
    void count();
    /// Forgets the databases, and ignores the request that is under way.
    void reset();
    /// Returns the databases that have readable keys, each with their number.
    [[nodiscard]] const Databases &databases() const { return m_databases; }

    /// Returns whether counted() was emitted since reset().
    [[nodiscard]] bool hasCounted() const { return m_hasCounted; }

    void fetchKeys(const client::ListQuery &query, QObject *context,
                   client::Callback<base::api::KeyPage> done) override;
    void fetchValues(const client::ListQuery &query, QObject *context,
                     client::Callback<client::ValuePage> done) override;
    [[nodiscard]] ValuePreview previewOf(const base::api::KeyEntry &entry) override
    {
        return m_source.previewOf(entry);
    }
    [[nodiscard]] qint64 nowMs() const override { return m_source.nowMs(); }

Q_SIGNALS:
    void counted();

private:
    struct RestPage;

    void countFrom(const QByteArray &after, Databases found);
    [[nodiscard]] qint64 keysInDatabases(const QByteArray &prefix) const;

    KeySource &m_source;
    Databases m_databases;
    quint64 m_generation = 0;
    bool m_isCounting = false;
    bool m_hasCounted = false;
};

} // namespace dynakv::admin
