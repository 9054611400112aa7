// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_delegate.h"

#include "admin-gui/connection/key_rows.h"
#include "admin-gui/widgets/icon.h"

#include <QPainter>

#include <utility>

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

static Tone toneOfKind(KeyKind kind)
{
    switch (kind) {
    case KeyKind::Json:
    case KeyKind::String:
        return Tone::Accent;
    case KeyKind::Raw:
        return Tone::Muted;
    case KeyKind::Hash:
        return Tone::Purple;
    case KeyKind::List:
    case KeyKind::Stream:
        return Tone::Good;
    case KeyKind::Set:
        return Tone::Warning;
    case KeyKind::SortedSet:
        return Tone::Bad;
    }
    return Tone::Muted;
}

/// Paints the badge at the right end of \a cell, and returns its width. All have the same width.
static int paintKindBadge(QPainter &painter, const QRect &cell, QFont font, KeyKind kind)
{
    constexpr qreal textScale = 0.75;
    constexpr float tintOpacity = 0.13F;
    font.setPixelSize(qRound(QFontInfo(font).pixelSize() * textScale));
    font.setWeight(QFont::DemiBold);
    const QFontMetrics metrics(font);
    const QSize size(metrics.horizontalAdvance(badgeOf(KeyKind::Hash)) + space::kSmall,
                     metrics.height() + space::kTiny);
    const QRect box =
        QStyle::alignedRect(Qt::LeftToRight, Qt::AlignRight | Qt::AlignVCenter, size, cell);
    const QColor colour = tokens().of(toneOfKind(kind));
    QColor tint = colour;
    tint.setAlphaF(tintOpacity);
    painter.setRenderHint(QPainter::Antialiasing);
    painter.setPen(Qt::NoPen);
    painter.setBrush(tint);
    painter.drawRoundedRect(box, space::kTiny, space::kTiny);
    painter.setFont(font);
    painter.setPen(colour);
    painter.drawText(box, Qt::AlignCenter, badgeOf(kind));
    return size.width();
}

void KeyDelegate::paint(QPainter *painter, const QStyleOptionViewItem &option,
                        const QModelIndex &index) const
{
    if (index.column() != KeyRows::KeyColumn)
        return QStyledItemDelegate::paint(painter, option, index);
    const QString count = index.data(KeyRows::CountRole).toString();
    const QVariant kind = index.data(KeyRows::KindRole);
    if (count.isEmpty() && !kind.isValid())
        return QStyledItemDelegate::paint(painter, option, index);
    QStyleOptionViewItem frame = option;
    initStyleOption(&frame, index);
    const QStyle &style = *option.widget->style();
    const int margin = style.pixelMetric(QStyle::PM_FocusFrameHMargin, nullptr, option.widget) + 1;
    const QRect inner = style.subElementRect(QStyle::SE_ItemViewItemText, &frame, option.widget)
                            .adjusted(margin, 0, -margin, 0);
    const QString name = std::exchange(frame.text, {});
    style.drawControl(QStyle::CE_ItemViewItem, &frame, painter, option.widget);
    painter->save();
    const int taken = kind.isValid()
                          ? paintKindBadge(*painter, inner, option.font, kind.value<KeyKind>())
                          : option.fontMetrics.horizontalAdvance(count);
    painter->setFont(frame.font);
    painter->setPen(tokens().muted);
    painter->drawText(inner, Qt::AlignRight | Qt::AlignVCenter, count);
    painter->setPen(tokens().text);
    painter->drawText(
        inner, Qt::AlignLeft | Qt::AlignVCenter,
        QFontMetrics(frame.font)
            .elidedText(name, Qt::ElideMiddle, inner.width() - taken - space::kSmall));
    painter->restore();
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
