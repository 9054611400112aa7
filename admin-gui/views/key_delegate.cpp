// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/views/key_delegate.h"

#include "admin-gui/models/key_rows.h"
#include "admin-gui/widgets/icon.h"

namespace dynakv::admin {

static Tone toneOfType(const QByteArray &iconName)
{
    static const QHash<QByteArray, Tone> tones{
        {"folder", Tone::Accent},      {"text", Tone::Accent},
        {"format", Tone::Purple},      {"type-list", Tone::Purple},
        {"type-string", Tone::Good},   {"type-true", Tone::Good},
        {"type-number", Tone::Orange}, {"type-image", Tone::Warning},
        {"type-binary", Tone::Warning}};
    return tones.value(iconName, Tone::Muted);
}

void KeyDelegate::initStyleOption(QStyleOptionViewItem *option, const QModelIndex &index) const
{
    QStyledItemDelegate::initStyleOption(option, index);
    if (index.column() == KeyRows::ValueColumn) {
        option->textElideMode = Qt::ElideRight;
        option->palette.setColor(QPalette::Text, tokens().muted);
    }
    if (index.column() != KeyRows::KeyColumn)
        return;
    if (const QByteArray name = index.data(KeyRows::IconRole).toByteArray(); !name.isEmpty()) {
        option->features |= QStyleOptionViewItem::HasDecoration;
        option->icon = icon(name.constData(), toneOfType(name));
        option->decorationSize = QSize(16, 16);
    }
}

} // namespace dynakv::admin
