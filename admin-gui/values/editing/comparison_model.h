// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/line_diff.h"

#include <QAbstractTableModel>

namespace dynakv::admin {

/// Shows two versions of a value side by side. The user chooses a side for each difference.
class ComparisonModel final : public QAbstractTableModel
{
    Q_OBJECT
public:
    enum class Side : quint8 { Theirs, Mine };
    enum Role {
        DifferenceRole = Qt::UserRole, ///< Number of the difference, or -1 if both sides are equal.
        IsChosenRole,                  ///< Whether the cell is part of the merged value.
    };

    /// Compares \a theirs with \a mine: valid JSON by members and elements, or text by lines.
    /// Initially chooses mine where it differs from their origin \a base, and theirs elsewhere.
    ComparisonModel(const QByteArray &base, const QByteArray &theirs, const QByteArray &mine,
                    bool isText = false);

    [[nodiscard]] int differenceCount() const { return static_cast<int>(m_chosen.size()); }
    /// Returns the numbers of the differences that both sides have changed, in order.
    [[nodiscard]] const QList<int> &conflicts() const { return m_conflicts; }
    /// A place that both sides have changed.
    struct Overlap
    {
        QByteArray mine = {};
        /// My side can be chosen without losing a line that I have left alone, or that they added.
        bool isNarrow = false;
    };
    /// Returns one entry for each of conflicts().
    [[nodiscard]] const QList<Overlap> &overlaps() const { return m_overlaps; }
    /// Returns the first row of a difference.
    [[nodiscard]] int rowOf(int difference) const;
    void choose(int difference, Side side);
    [[nodiscard]] Side chosen(int difference) const;
    /// Returns the merged value.
    [[nodiscard]] QByteArray result() const;

    [[nodiscard]] int rowCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] int columnCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] QVariant data(const QModelIndex &index, int role) const override;
    [[nodiscard]] QVariant headerData(int section, Qt::Orientation orientation,
                                      int role) const override;

private:
    struct Row
    {
        qsizetype theirs = -1; ///< Number of the line, or -1 for none.
        qsizetype mine = -1;
        int difference = -1;
    };

    using Parts = QByteArrayList; ///< Lines of a text, or members or elements of JSON.
    void add(const Parts &base, const Parts &theirs, const Parts &mine, bool isElement = false);
    void addMembers(const Parts &base, const Parts &theirs, const Parts &mine);
    void addSequence(const Parts &base, const Parts &theirs, const Parts &mine);
    void addRows(const Parts &theirs, const Parts &mine, Side side = Side::Mine);

    QByteArrayList m_theirs;
    QByteArrayList m_mine;
    bool m_isText;
    std::vector<Side> m_chosen;
    QList<int> m_conflicts;
    QList<Overlap> m_overlaps;
    std::vector<Row> m_rows;
};

} // namespace dynakv::admin
