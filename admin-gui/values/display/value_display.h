// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/display/value_view.h"
#include "shared/base/mailbox.h"
#include "shared/base/task_thread.h"

#include <QWidget>

class QStackedWidget;

namespace dynakv::admin {

class CollectionTable;
class ValueEditor;
class ValueFindBar;
class ValueImage;
class ValueViewer;

/// Shows a value in a suitable widget, with a bar to find text. Prepares large values in a thread.
class ValueDisplay final : public QWidget
{
    Q_OBJECT
public:
    explicit ValueDisplay(QWidget *parent = nullptr);
    ~ValueDisplay() override;

    /// Shows the value and then emits shown(): immediately for short JSON and with \a isForEditing,
    /// and later for other values. Large JSON gets into the editor only with \a isForEditing.
    /// The extension of \a key can name the language of a text.
    void showValue(const QByteArray &key, const client::Value &value, bool isForEditing,
                   const ValueChoice &choice);
    void clear();
    /// Shows a newer version of the value at the same place, and marks the lines that changed.
    void showUpdate(const client::Value &value);
    /// Returns whether shown() was emitted for the last value.
    [[nodiscard]] bool isShown() const { return m_isShown; }
    /// Returns how the value is shown. Its text is empty, because the widget has the text.
    [[nodiscard]] const ValueView &view() const { return m_view; }
    /// Returns the format that was chosen for the last value. clear() does not reset it.
    [[nodiscard]] const ValueChoice &choice() const { return m_choice; }
    /// Returns the size of an image in pixels as text, or an empty text for other values.
    [[nodiscard]] const QString &detail() const { return m_detail; }
    /// Returns the size of the text shown, before any edit.
    [[nodiscard]] qsizetype shownBytes() const { return m_shownBytes; }
    [[nodiscard]] ValueEditor *editor() const { return m_editor; }
    /// Returns the table, which is the default form of a collection.
    [[nodiscard]] CollectionTable &table() const { return *m_table; }
    [[nodiscard]] ValueFindBar &findBar() const { return *m_findBar; }
    /// Makes the next save store the text as it is shown, even if the value was on one line. This
    /// counts as an edit.
    void storeAsShown();

Q_SIGNALS:
    void shown();

protected:
    bool event(QEvent *event) override;
    void keyPressEvent(QKeyEvent *event) override;

private:
    struct Prepared;
    static Prepared prepare(const QByteArray &key, const client::Value &value, bool isForEditing,
                            const ValueChoice &choice, int columns);
    void showPrepared(Prepared prepared);
    QWidget *fillView(Prepared &prepared, const QByteArray &text);

    ValueFindBar *m_findBar;
    QStackedWidget *m_views;
    ValueEditor *m_editor; ///< The editor for JSON of moderate size.
    ValueViewer *m_viewer;
    ValueImage *m_image;
    CollectionTable *m_table;
    ValueView m_view;
    QByteArray m_key;
    ValueChoice m_choice;
    QString m_detail;
    qsizetype m_shownBytes = 0;
    bool m_isShown = false;
    std::function<void()> m_returnToSpot; ///< Set while a newer version is prepared.
    quint64 m_generation = 0; ///< Changes with each value. Older results of the thread are ignored.
    base::Mailbox m_prepared;
    base::TaskThread m_thread; ///< Must be destroyed before the mailbox, because it posts to it.
};

} // namespace dynakv::admin
