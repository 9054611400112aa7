// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_image.h"

#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/tokens.h"

#include <QBuffer>
#include <QImageReader>
#include <QPainter>
#include <QRegularExpression>

namespace dynakv::admin {
namespace {

constexpr qint64 kPixelsMax = qint64{64} << 20;
constexpr int kShownSideMax = 4096;
constexpr int kBytesPerPixelMax = 8;

/// Returns whether an SVG file is safe to draw. A short drawing can take hours or read other files.
/// Also rejects compression and other encodings than UTF-8, which could hide this.
bool isHarmlessDrawing(const QByteArray &file)
{
    static const QRegularExpression risk(
        QStringLiteral("<!ENTITY|<([^\\s<>/]+:)?(use|image)\\b|\\x{0}|"
                       "<\\?xml[^>]*encoding\\s*=\\s*[\"'](?!utf-8[\"'])"),
        QRegularExpression::CaseInsensitiveOption);
    return file.isValidUtf8() && !risk.match(QString::fromUtf8(file)).hasMatch();
}

/// Returns the pattern for transparent parts of an image.
QBrush chequers()
{
    constexpr int kSide = 8;
    QImage tile(2 * kSide, 2 * kSide, QImage::Format_RGB32);
    tile.fill(tokens().surface);
    QPainter painter(&tile);
    painter.fillRect(0, 0, kSide, kSide, tokens().raised);
    painter.fillRect(kSide, kSide, kSide, kSide, tokens().raised);
    return QBrush(tile);
}

} // namespace

DecodedImage decodeImage(const QByteArray &file)
{
    QBuffer buffer;
    buffer.setData(file);
    buffer.open(QIODevice::ReadOnly);
    QImageReader reader(&buffer);
    reader.setAutoTransform(true);
    if (!reader.canRead())
        return {{}, {}, tr("No installed Qt plugin can read this image.")};
    if (reader.format().startsWith("svg") && !isHarmlessDrawing(file))
        return {{}, {}, tr("This drawing refers to other parts or files, so it is not drawn.")};
    QSize size = reader.size();
    if (size.isEmpty())
        return {{}, size, tr("This image is damaged.")};
    if (qint64{size.width()} * size.height() > kPixelsMax)
        return {{}, size, tr("This image is too large to show.")};
    if (std::max(size.width(), size.height()) > kShownSideMax)
        reader.setScaledSize(size.scaled(kShownSideMax, kShownSideMax, Qt::KeepAspectRatio));
    if (reader.transformation() & QImageIOHandler::TransformationRotate90)
        size.transpose();
    const QImage image = reader.read();
    return {image, size, image.isNull() ? tr("This image is damaged.") : QString()};
}

ValueImage::ValueImage(QWidget *parent)
    : QWidget(parent)
{
    QImageReader::setAllocationLimit(int(kPixelsMax >> 20) * kBytesPerPixelMax);
}

void ValueImage::setImage(const DecodedImage &image)
{
    m_image = image.image;
    setAccessibleName(
        tr("Image of %1 × %2 pixels").arg(image.size.width()).arg(image.size.height()));
    update();
}

void ValueImage::paintEvent(QPaintEvent * /*event*/)
{
    QPainter painter(this);
    painter.fillRect(rect(), tokens().surface);
    const QRect available =
        rect().adjusted(space::kLarge, space::kLarge, -space::kLarge, -space::kLarge);
    if (m_image.isNull() || available.isEmpty())
        return;
    QSize size = m_image.size();
    if (size.width() > available.width() || size.height() > available.height())
        size.scale(available.size(), Qt::KeepAspectRatio);
    QRect place(QPoint(), size.expandedTo({1, 1}));
    place.moveCenter(available.center());
    if (m_image.hasAlphaChannel())
        painter.fillRect(place, chequers());
    painter.setRenderHint(QPainter::SmoothPixmapTransform);
    painter.drawImage(place, m_image);
    painter.setPen(tokens().border);
    painter.drawRect(place.adjusted(-1, -1, 0, 0));
}

} // namespace dynakv::admin
