// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QFrame>

namespace dynakv::admin {

/// Lets the user choose a time to live with one click, type one, or remove the expiry. It deletes
/// itself when it closes.
class ExpiryPopover final : public QFrame
{
    Q_OBJECT
public:
    /// Opens below \a button.
    ExpiryPopover(bool hasExpiry, QWidget *parent, const QWidget &button);

Q_SIGNALS:
    /// \a seconds is 0 if the key shall never expire.
    void chosen(qint64 seconds);

private:
    void choose(qint64 seconds);
    void showBelow(const QWidget &button);
};

} // namespace dynakv::admin
