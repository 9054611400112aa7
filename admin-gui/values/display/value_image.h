// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QImage>
#include <QWidget>

namespace dynakv::admin {

/// A decoded image file, or the reason why it cannot be decoded.
struct DecodedImage
{
    QImage image = {}; ///< Scaled down if the image is very large. Null after an error.
    QSize size = {};   ///< Size in the file, in pixels.
    QString fault = {};
};

/// Decodes an image in any format that Qt supports. Can run on any thread. Rejects images with too
/// many pixels, and SVG drawings that refer to files or to their own parts.
DecodedImage decodeImage(const QByteArray &file);

/// Shows an image, scaled down to the size of the widget if necessary.
class ValueImage final : public QWidget
{
    Q_OBJECT
public:
    explicit ValueImage(QWidget *parent = nullptr);
    void setImage(const DecodedImage &image);

protected:
    void paintEvent(QPaintEvent *event) override;

private:
    QImage m_image;
};

} // namespace dynakv::admin
