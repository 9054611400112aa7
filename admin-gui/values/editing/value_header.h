// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QFrame>

#include <map>

class QToolButton;

namespace dynakv::admin {

class KeyDocument;
class Pill;
class TextLabel;
class ValueDisplay;
class ValueKindButton;

/// The name of the open key, the facts about its value, and the buttons for both.
class ValueHeader final : public QFrame
{
    Q_OBJECT

public:
    enum class Tool : quint8 {
        Format,
        Minify,
        String,
        Find,
        History,
        Locate,
        Rename,
        Duplicate,
        Delete,
        Expiry,
        Flag,
        Favourite,
    };

    /// Borrows the document and the display.
    ValueHeader(const KeyDocument &document, const ValueDisplay &display, QWidget *parent);

    [[nodiscard]] QToolButton &tool(Tool which) const { return *m_tools.at(which); }
    [[nodiscard]] ValueKindButton &kindButton() const { return *m_kind; }
    void showLoading();
    void showFacts();
    /// \a flag is the value in the editor, if that is one.
    void showState(bool isModified, bool hasJsonFault, std::optional<bool> flag);
    void setFavourite(bool isOn);

protected:
    void resizeEvent(QResizeEvent *event) override;

private:
    const KeyDocument &m_document;
    const ValueDisplay &m_display;
    TextLabel *m_key;
    Pill *m_place;
    Pill *m_modified;
    ValueKindButton *m_kind;
    TextLabel *m_facts;
    std::map<Tool, QToolButton *> m_tools;
};

} // namespace dynakv::admin
