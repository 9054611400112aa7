// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/progress_dialog.h"

#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"

#include <QLabel>
#include <QProgressBar>
#include <QPushButton>

#include <utility>

namespace dynakv::admin {

ProgressDialog::ProgressDialog(const QString &title, const QString &text, QWidget *parent)
    : QDialog(parent)
    , m_text(named(newHelpLabel(text, this), "progressText"))
    , m_bar(named(new QProgressBar(this), "progressBar"))
    , m_stop(named(new QPushButton(tr("Stop"), this), "progressStop"))
{
    setObjectName(QStringLiteral("progressDialog"));
    setWindowTitle(title);
    m_text->setFixedWidth(400);
    m_bar->setAccessibleName(tr("Progress"));
    m_bar->setTextVisible(false);
    m_bar->setRange(0, 1000);
    m_bar->setValue(0);
    fillBox(new QVBoxLayout(this), kDialogMargins, space::kSmall,
            {newHelpLabel(title, this, "title"),
             m_text,
             m_bar,
             gap(space::kSmall),
             {m_stop, 0, Qt::AlignRight}})
        ->setSizeConstraint(QLayout::SetFixedSize);
    connect(m_stop, &QPushButton::clicked, this, &ProgressDialog::reject);
    QDialog::open();
}

void ProgressDialog::showProgress(const QString &text, qint64 done, qint64 total, bool isEstimated)
{
    total = std::max(done, total);
    if (m_mayStop)
        m_text->setText(text.arg(displayCount(done), displayKeyCount(total, isEstimated)));
    m_bar->setValue(static_cast<int>(done * m_bar->maximum() / std::max<qint64>(total, 1)));
}

void ProgressDialog::finish()
{
    m_mayStop = false;
    hide();
    deleteLater();
}

void ProgressDialog::reject()
{
    if (!std::exchange(m_mayStop, false))
        return;
    m_text->setText(tr("Stopping…"));
    m_stop->setEnabled(false);
    Q_EMIT stopRequested();
}

} // namespace dynakv::admin
