// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/activity/share_list.h"

#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"

#include <QHeaderView>
#include <QPainter>

#include <algorithm>

namespace dynakv::admin {

ShareList::ShareList(const QString &title, QWidget *parent)
    : QTreeWidget(parent)
{
    setAccessibleName(title);
    setHeaderLabels({title, tr("Keys"), tr("Size"), tr("Share")});
    setRootIsDecorated(false);
    setStyleSheet(QStringLiteral("QTreeView::item { height: 30px; }"));
    header()->setStretchLastSection(false);
    header()->setSectionResizeMode(0, QHeaderView::Stretch);
    setColumnWidths(*this, {95, 90, 70});
    connect(this, &QTreeWidget::activated, this, [this](const QModelIndex &row) {
        if (const QByteArray prefix = m_shares.value(row.row()).prefix; !prefix.isEmpty())
            Q_EMIT prefixChosen(prefix);
    });
}

void ShareList::setShares(QList<Share> shares, qint64 allBytes)
{
    constexpr qsizetype kSharesMax = 100;
    std::ranges::stable_sort(shares, std::greater(),
                             [](const Share &each) { return each.amount.bytes; });
    if (shares.size() > kSharesMax + 1) {
        Share rest{tr("(%1 smaller ones)").arg(displayCount(shares.size() - kSharesMax))};
        while (shares.size() > kSharesMax)
            rest.amount.add(shares.takeLast().amount);
        shares += rest;
    }
    m_shares = std::move(shares);
    m_allBytes = std::max<qint64>(allBytes, 1);
    QList<QStringList> rows;
    for (const Share &share : std::as_const(m_shares))
        rows += QStringList{share.name, displayCount(share.amount.keys),
                            displaySize(share.amount.bytes),
                            displayShare(share.amount.bytes * 1000 / m_allBytes)};
    setRows(*this, rows);
    viewport()->update();
}

void ShareList::drawRow(QPainter *painter, const QStyleOptionViewItem &option,
                        const QModelIndex &index) const
{
    QTreeWidget::drawRow(painter, option, index);
    QRect bar = option.rect.adjusted(space::kSmall, option.rect.height() - 5, -space::kSmall, -1);
    painter->fillRect(bar, tokens().hover);
    bar.setWidth(std::max(
        static_cast<int>(bar.width() * m_shares.value(index.row()).amount.bytes / m_allBytes), 2));
    painter->fillRect(bar, tokens().accent);
}

} // namespace dynakv::admin
