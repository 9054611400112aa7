// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDialog>

class QLabel;
class QProgressBar;
class QPushButton;

namespace dynakv::admin {

/// Shows how far a job is, and lets the user stop it. It stays open until the job calls finish(),
/// so the user learns how far a stopped job came.
class ProgressDialog : public QDialog
{
    Q_OBJECT
public:
    /// Opens the dialog. Its bar is empty until showProgress().
    ProgressDialog(const QString &title, const QString &text, QWidget *parent);

    /// \a text gets \a done as `%1`, and \a total as `%2`, such as `about 3,000 keys`.
    void showProgress(const QString &text, qint64 done, qint64 total, bool isEstimated = false);
    /// Hides the dialog, and deletes it later.
    void finish();
    /// Stops the job. The button, Escape and closing the dialog come here.
    void reject() override;

Q_SIGNALS:
    /// Emitted at most once.
    void stopRequested();

private:
    QLabel *m_text;
    QProgressBar *m_bar;
    QPushButton *m_stop;
    bool m_mayStop = true;
};

} // namespace dynakv::admin
