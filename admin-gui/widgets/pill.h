// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/widgets/tokens.h"

#include <QAbstractButton>
#include <QByteArray>

namespace dynakv::admin {

/// A small rounded mark with one or two words and an optional icon.
class Pill final : public QAbstractButton
{
    Q_OBJECT
public:
    explicit Pill(QWidget *parent = nullptr);

    void setContent(Tone tone, const QString &text, const QByteArray &icon = {});
    [[nodiscard]] Tone tone() const { return m_tone; }
    [[nodiscard]] QSize sizeHint() const override;
    [[nodiscard]] QSize minimumSizeHint() const override { return sizeHint(); }

protected:
    void paintEvent(QPaintEvent *event) override;

private:
    Tone m_tone = Tone::Muted;
    QByteArray m_icon;
};

} // namespace dynakv::admin
