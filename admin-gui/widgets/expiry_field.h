// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QLineEdit>

namespace dynakv::admin {

/// Lets the user type a time to live, such as `90`, `2h`, `7 days` or `never`.
class ExpiryField final : public QLineEdit
{
    Q_OBJECT
public:
    explicit ExpiryField(QWidget *parent);
    [[nodiscard]] qint64 seconds() const; ///< 0: never expires. Needs hasAcceptableInput().
};

} // namespace dynakv::admin
