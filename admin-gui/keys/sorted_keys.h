// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_rows.h"
#include "admin-gui/keys/key_selector.h"

namespace dynakv::admin {

/// All keys of a folder or a search, sorted by one column. Nodes list only by name, so the model
/// loads every page first. The rows stay in place until they are loaded again.
class SortedKeys final : public KeyRows
{
    Q_OBJECT
public:
    /// With more keys, failed() is emitted.
    static constexpr qint64 kKeysMax = 50'000;
    /// The same limit for the values, which only their own column needs.
    static constexpr qint64 kValueBytesMax = qint64{64} << 20;

    explicit SortedKeys(KeySource &source, QObject *parent = nullptr);

    /// Loads the keys of \a selector.
    void load(const KeySelector &selector, Column column, Qt::SortOrder order);
    /// Loads them again. The old rows stay until all pages have arrived.
    void reload();
    [[nodiscard]] const KeySelector &selector() const { return m_selector; }
    [[nodiscard]] Column column() const { return m_column; }
    [[nodiscard]] Qt::SortOrder order() const { return m_order; }

    void setPrefix(const QByteArray &prefix) override
    {
        load({KeyFilter::under(prefix)}, m_column, m_order);
    }
    void clear() override;
    void refreshVisible(const QModelIndexList &) override {}
    void refreshAround(const QByteArray &key) override;
    [[nodiscard]] QModelIndex indexTowards(const QByteArray &key) const override;
    [[nodiscard]] bool isPlaceholder(const QModelIndex &) const override { return false; }
    [[nodiscard]] std::optional<KeyRange> rangeIfPartial() const override { return {}; }
    [[nodiscard]] QString summary() const override;
    [[nodiscard]] bool isLoading() const override { return m_isLoading; }

    [[nodiscard]] QModelIndex index(int row, int column,
                                    const QModelIndex &parent = {}) const override;
    [[nodiscard]] QModelIndex parent(const QModelIndex &) const override { return {}; }
    [[nodiscard]] int rowCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] QVariant data(const QModelIndex &index, int role) const override;

private:
    struct Row
    {
        base::api::KeyEntry entry = {};
        std::pair<double, QString> rank = {}; ///< Rows with the same rank are sorted by key.
    };

    void loadPage(const QByteArray &after);
    void add(const base::api::KeyEntry &entry, const QString &valueText);
    void goOn(const QByteArray &next, qint64 totalEstimate);
    void stop(const QString &why);

    KeySelector m_selector;
    Column m_column = KeyColumn;
    Qt::SortOrder m_order = Qt::AscendingOrder;
    std::vector<Row> m_rows;
    std::vector<Row> m_loaded; ///< The rows of the running load.
    qint64 m_loadedBytes = 0;
    qint64 m_unread = 0;
    bool m_isLoading = false;
};

} // namespace dynakv::admin
