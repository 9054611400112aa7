// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/result.h"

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
    NewKeyDialog(const QByteArray &suggestedKey, QWidget *parent);

    /// Shows why the key was not created. The user can correct the input and try again.
    void showFailure(const QString &why);
    void finish() { QDialog::accept(); }
    /// Closes the dialog. Asks first if the user has typed something.
    void reject() override;

Q_SIGNALS:
    /// The user wants to create this key. \a key and \a value are valid.
    void createRequested(const QByteArray &key, const dynakv::client::Value &value);

private:
    enum Kind { Json, Text, File }; ///< The entries of m_kind.

    void submit();
    void check();
    /// Returns why the input is invalid, or an empty text.
    [[nodiscard]] QString inputError() const;
    void changeKind();
    void readFile(const QString &path);

    QLineEdit *m_key;
    QComboBox *m_kind;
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
