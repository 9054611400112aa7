// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QApplication>
#include <QByteArray>

namespace dynakv::test {

/// Measures how long the GUI thread works on each event. The window is frozen during that time.
class TimedApplication final : public QApplication
{
public:
    using QApplication::QApplication;

    struct Event
    {
        double ms = 0;
        QByteArray name = {}; ///< Class of the receiver and type of the event.
    };

    bool notify(QObject *receiver, QEvent *event) override;
    /// Returns the longest event since the last call.
    Event takeLongest();
    /// Returns the CPU time of this thread, which does not depend on the load of the machine.
    static double workedMs();

private:
    bool m_isInside = false;
    Event m_longest;
};

} // namespace dynakv::test
