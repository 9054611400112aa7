// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QObject>

class QAbstractButton;
class QComboBox;

namespace dynakv::admin {

class KeySource;
class Place;

/// The buttons that choose between folders and a list, and the field for the delimiter of folders.
/// Saves the choice in the settings.
class FolderChoice final : public QObject
{
    Q_OBJECT
public:
    explicit FolderChoice(QWidget *parent);

    [[nodiscard]] QWidget *modeSwitch() const { return m_switch; }
    /// Returns the field for the delimiter. It is hidden while the keys are shown as a list.
    [[nodiscard]] QWidget *delimiterField() const { return m_field; }
    /// Returns the widget in delimiterField() that gets the focus.
    [[nodiscard]] QWidget *delimiterInput() const;

    [[nodiscard]] bool hasFolders() const;
    [[nodiscard]] QByteArray delimiter() const { return m_delimiter; }
    /// Switches to the list without saving the choice.
    void useList();
    /// Switches between folders and list, and saves the choice.
    void toggle();
    /// Returns the delimiter of \a place in this cluster. It is `:` until another one is chosen.
    static QByteArray savedDelimiter(const QByteArray &clusterId, const Place &place);
    /// Uses savedDelimiter(). Does not emit changed().
    void start(const QByteArray &clusterId, const Place &place);
    /// Chooses the delimiter that groups most REST keys, and saves it. So this happens once for a
    /// cluster, when its first folder appears. A Redis database keeps `:`.
    void recognise(KeySource &source);

Q_SIGNALS:
    void changed();

protected:
    bool eventFilter(QObject *watched, QEvent *event) override;

private:
    QAbstractButton *addButton(const char *iconName, const QString &text, const char *objectName);
    void applyDelimiter();
    void setDelimiter(const QByteArray &delimiter);

    QWidget *m_switch;
    QAbstractButton *m_folders;
    QAbstractButton *m_list;
    QWidget *m_field;
    QComboBox *m_delimiters;
    QByteArray m_delimiter = ":";
    QString m_setting; ///< Name of the setting with the delimiter of the place.
    bool m_isDecided = false;
};

} // namespace dynakv::admin
