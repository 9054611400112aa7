// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/place.h"
#include "shared/client/result.h"
#include "shared/text/collection.h"

#include <QByteArray>
#include <QDialog>

class QComboBox;
class QLabel;
class QLineEdit;
class QPushButton;

namespace dynakv::admin {

class ExpiryField;
class ValueEditor;

/// Lets the user enter a new key and its value. Stays open until the key is created.
class NewKeyDialog final : public QDialog
{
    Q_OBJECT
public:
    /// \a suggestedKey is the start of a stored key. If it is in no database, \a place is used.
    NewKeyDialog(const Place &place, const QByteArray &suggestedKey, QWidget *parent);

    /// Shows why the key was not created. The user can correct the input and try again.
    void showFailure(const QString &why);
    void finish() { QDialog::accept(); }
    /// Closes the dialog. Asks first if the user has typed something.
    void reject() override;

Q_SIGNALS:
    /// The user wants to create this key. \a key and \a value are valid.
    void createRequested(const QByteArray &key, const dynakv::client::Value &value);

private:
    enum Kind { Json, Text, Hash, Set, SortedSet, List, File }; ///< The entries of m_kind.

    void submit();
    void check();
    /// Returns why the input is invalid, or an empty text.
    [[nodiscard]] QString inputError() const;
    [[nodiscard]] Place place() const;
    [[nodiscard]] std::optional<text::Collection::Kind> collectionKind() const;
    /// Returns the first row of a collection. The error is a sentence for the user.
    [[nodiscard]] base::Result<text::Collection::Entry> firstRow() const;
    [[nodiscard]] client::Value typedValue() const;
    [[nodiscard]] QString hint() const;
    void changeKind();
    void showFields();
    void readFile(const QString &path);

    QLineEdit *m_key;
    QComboBox *m_place;
    QComboBox *m_kind;
    QLineEdit *m_line; ///< The first field of a hash, or the first score.
    QLabel *m_lineLabel = nullptr;
    QLabel *m_valueLabel = nullptr;
    ValueEditor *m_value;
    ExpiryField *m_ttl;
    std::optional<client::Value> m_file;
    QLabel *m_message;
    QPushButton *m_create;
    QString m_suggested;
    bool m_wasSubmitted = false;
    bool m_isBusy = false;
};

} // namespace dynakv::admin
