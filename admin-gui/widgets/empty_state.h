// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QWidget>

class QLabel;
class QPushButton;

namespace dynakv::admin {

/// Fills an empty page. Explains why it is empty and offers the next step.
class EmptyState final : public QWidget
{
    Q_OBJECT
public:
    explicit EmptyState(QWidget *parent = nullptr);

    /// \a action is the text of the button. If it is empty, there is no button.
    void setContent(const QByteArray &icon, const QString &title, const QString &help,
                    const QString &action = {});

Q_SIGNALS:
    void actionTriggered();

protected:
    void resizeEvent(QResizeEvent *event) override;
    void paintEvent(QPaintEvent *event) override;

private:
    QByteArray m_iconName = "empty";
    QLabel *m_title;
    QLabel *m_help;
    QPushButton *m_action;
};

} // namespace dynakv::admin
