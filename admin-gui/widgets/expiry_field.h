// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QLineEdit>

namespace dynakv::admin {

/// Reads a duration as ExpiryField does. Returns 0 for `never`, and -1 for an invalid \a text.
qint64 secondsIn(const QString &text);

/// Lets the user type a time to live, such as `90`, `2h`, `7 days` or `never`.
class ExpiryField final : public QLineEdit
{
    Q_OBJECT
public:
    explicit ExpiryField(QWidget *parent);
    [[nodiscard]] qint64 seconds() const; ///< 0: never expires. Needs hasAcceptableInput().
};

} // namespace dynakv::admin
