// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QFrame>

class QLabel;
class QPushButton;
class QToolButton;

namespace dynakv::admin {

class KeyDocument;
class TextLabel;
class ValueDisplay;

/// Says whether the text of a value is valid, and has the buttons that store it. A table has none.
class ValueFooter final : public QFrame
{
    Q_OBJECT

public:
    /// Borrows the document and the display.
    ValueFooter(const KeyDocument &document, const ValueDisplay &display, QWidget *parent);

    /// Marks a fault in the editor. See ValueSaver::takesAnyText().
    void checkText(bool takesAnyText);
    /// Nodes refuse such a value, so it cannot be saved.
    [[nodiscard]] bool hasJsonFault() const { return m_hasJsonFault; }
    void showState(bool isModified);

Q_SIGNALS:
    void saveRequested();
    void discardRequested();
    void toFileRequested();
    void fromFileRequested();

protected:
    void resizeEvent(QResizeEvent *event) override;

private:
    const KeyDocument &m_document;
    const ValueDisplay &m_display;
    QLabel *m_checkIcon;
    TextLabel *m_check;
    QToolButton *m_toFile;
    QToolButton *m_fromFile;
    QPushButton *m_discard;
    QPushButton *m_save;
    bool m_hasJsonFault = false;
};

} // namespace dynakv::admin
