// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_viewer.h"

#include <QAccessibleWidget>

#include <algorithm>
#include <tuple>

/// The viewer's interface for screen readers. A value can have millions of lines, so it provides
/// only the line with the cursor. Screen readers read the line again when the cursor moves.
namespace dynakv::admin {
namespace {

class AccessibleViewer final : public QAccessibleWidget, public QAccessibleTextInterface
{
public:
    explicit AccessibleViewer(ValueViewer *viewer)
        : QAccessibleWidget(viewer, QAccessible::EditableText)
        , m_viewer(viewer)
    {
    }

    void *interface_cast(QAccessible::InterfaceType type) override
    {
        return type == QAccessible::TextInterface ? static_cast<QAccessibleTextInterface *>(this)
                                                  : QAccessibleWidget::interface_cast(type);
    }
    [[nodiscard]] QAccessible::State state() const override
    {
        QAccessible::State state = QAccessibleWidget::state();
        state.readOnly = true;
        state.multiLine = true;
        state.selectableText = true;
        return state;
    }
    [[nodiscard]] QString text(QAccessible::Text kind) const override
    {
        return kind == QAccessible::Value ? m_viewer->cursorLine() : QAccessibleWidget::text(kind);
    }

    [[nodiscard]] QString text(int start, int end) const override
    {
        const QString line = m_viewer->cursorLine();
        const int from = std::clamp(start, 0, static_cast<int>(line.size()));
        return end < 0 ? line.sliced(from) : line.mid(from, end - from);
    }
    [[nodiscard]] int characterCount() const override
    {
        return static_cast<int>(m_viewer->cursorLine().size());
    }
    [[nodiscard]] int cursorPosition() const override { return m_viewer->cursorColumn(); }
    void setCursorPosition(int position) override { m_viewer->selectInLine(position, position); }

    [[nodiscard]] int selectionCount() const override
    {
        const auto [start, end] = m_viewer->selectionInLine();
        return start == end ? 0 : 1;
    }
    void selection(int /*index*/, int *start, int *end) const override
    {
        std::tie(*start, *end) = m_viewer->selectionInLine();
    }
    void addSelection(int start, int end) override { m_viewer->selectInLine(start, end); }
    void setSelection(int /*index*/, int start, int end) override
    {
        m_viewer->selectInLine(start, end);
    }
    void removeSelection(int /*index*/) override { setCursorPosition(cursorPosition()); }

    [[nodiscard]] QRect characterRect(int offset) const override
    {
        const QRect box = m_viewer->characterBox(offset);
        return {m_viewer->viewport()->mapToGlobal(box.topLeft()), box.size()};
    }
    [[nodiscard]] int offsetAtPoint(const QPoint & /*point*/) const override { return -1; }
    void scrollToSubstring(int /*start*/, int /*end*/) override {}
    [[nodiscard]] QString attributes(int /*offset*/, int *start, int *end) const override
    {
        *start = 0;
        *end = characterCount();
        return {};
    }

private:
    ValueViewer *m_viewer;
};

QAccessibleInterface *newInterface(const QString & /*className*/, QObject *object)
{
    auto *viewer = qobject_cast<ValueViewer *>(object);
    return viewer ? new AccessibleViewer(viewer) : nullptr;
}

} // namespace

void ValueViewer::installAccessibility()
{
    QAccessible::installFactory(newInterface); // Qt ignores it if it is already installed.
}

void ValueViewer::notifyCursorMoved()
{
    QAccessibleTextCursorEvent event(this, cursorColumn());
    QAccessible::updateAccessibility(&event);
}

} // namespace dynakv::admin
