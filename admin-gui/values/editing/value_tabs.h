// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QWidget>

#include <functional>
#include <vector>

class QStackedWidget;
class QTabBar;
class QToolButton;

namespace dynakv::admin {

class Session;
class ValuePanel;

/// The open keys, each in a tab with its own ValuePanel. There is always a current tab, which can
/// be empty. A key is in at most one tab, and unsaved text leaves a tab only after a question.
class ValueTabs final : public QWidget
{
    Q_OBJECT
public:
    /// Each tab follows its key through a connection of its own.
    static constexpr int kTabsMax = 12;

    /// Borrows the session, which must outlive the tabs.
    explicit ValueTabs(Session &session, QWidget *parent = nullptr);

    [[nodiscard]] ValuePanel &current() const { return *m_current; }
    [[nodiscard]] const std::vector<ValuePanel *> &panels() const { return m_panels; }
    /// Returns the tab with \a key, or null.
    [[nodiscard]] ValuePanel *find(const QByteArray &key) const;
    /// Returns whether any tab has unsaved text.
    [[nodiscard]] bool isModified() const;

    /// Shows the tab with \a key, or opens the key in the current tab. If that has unsaved text,
    /// the key gets a new tab.
    void open(const QByteArray &key);
    /// Shows an empty tab, which takes the next key.
    void addEmpty();
    /// Goes to the next tab, or to the previous one if \a step is -1.
    void showNeighbour(int step);
    void askToClose(ValuePanel &panel);
    /// Closes all keys without a question.
    void clear();
    /// Asks about each key with unsaved text that begins with \a prefix, and then runs \a proceed.
    /// If the user cancels, \a proceed does not run.
    void finishEditing(const std::function<void()> &proceed, const QByteArray &prefix = {});
    void setWrapping(bool isOn);
    /// Shows \a cover below the tabs in place of the value, until another tab is chosen. Null ends
    /// it.
    void setCover(QWidget *cover);
    [[nodiscard]] const QByteArrayList &favourites() const { return m_favourites; }
    void setFavourites(const QByteArrayList &keys);

Q_SIGNALS:
    /// Not emitted for the first tab, which exists from the start.
    void panelAdded(dynakv::admin::ValuePanel *panel);
    void currentChanged();
    void tabClicked();
    /// The user has chosen a favourite.
    void keyRequested(const QByteArray &key);
    /// ValuePanel::stateChanged() of any tab, or another tab is the current one.
    void stateChanged();
    /// \a text is for the status bar.
    void statusMessage(const QString &text);

protected:
    bool eventFilter(QObject *watched, QEvent *event) override;

private:
    ValuePanel &add();
    void remove(ValuePanel &panel);
    void setCurrent(ValuePanel &panel);
    [[nodiscard]] int indexOf(const ValuePanel &panel) const;
    void updateTitles();

    Session &m_session;
    QWidget *m_row;
    QTabBar *m_bar;
    QStackedWidget *m_stack;
    QToolButton *m_stars;
    QByteArrayList m_favourites;
    std::vector<ValuePanel *> m_panels; ///< In the order of the tabs.
    ValuePanel *m_current = nullptr;
    bool m_isWrapping = false;
};

} // namespace dynakv::admin
