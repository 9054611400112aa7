// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/key_usage.h"

#include <QTreeWidget>

namespace dynakv::admin {

/// Shows some groups of keys as bars, the largest first.
class ShareList final : public QTreeWidget
{
    Q_OBJECT
public:
    struct Share
    {
        QString name = {};
        base::api::KeyUsage::Amount amount = {};
        QByteArray prefix = {}; ///< Empty unless it is a folder.
    };

    ShareList(const QString &title, QWidget *parent);
    /// The bars are shares of \a allBytes. Beyond a hundred, the smallest groups share a row.
    void setShares(QList<Share> shares, qint64 allBytes);

Q_SIGNALS:
    void prefixChosen(const QByteArray &prefix);

protected:
    void drawRow(QPainter *painter, const QStyleOptionViewItem &option,
                 const QModelIndex &index) const override;

private:
    QList<Share> m_shares;
    qint64 m_allBytes = 1;
};

} // namespace dynakv::admin
