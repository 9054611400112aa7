// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/connections.h"
#include "shared/base/endpoint.h"
#include "shared/client/credentials.h"

#include <QScrollArea>

#include <memory>

class QLabel;
class QLineEdit;
class QPushButton;

namespace dynakv::admin {

/// The first page: asks for the address of any node, and offers the saved connections and a sample
/// cluster.
class ConnectPage final : public QScrollArea
{
    Q_OBJECT
public:
    explicit ConnectPage(QWidget *parent = nullptr);

    void setAddress(const QString &address);
    void setAccessFile(const QString &path);
    /// Reads the access file. Returns null if the user chose none.
    [[nodiscard]] base::Result<std::shared_ptr<const client::Credentials>> credentials() const;
    /// Returns a connection without name and colour. They follow when the cluster is known.
    [[nodiscard]] Connection connectionTo(const base::Endpoint &node) const;
    void showBusy(const QString &text);
    void showFailure(const QString &why);
    void refreshList();

Q_SIGNALS:
    void connectRequested(const dynakv::base::Endpoint &node);
    void sampleRequested();
    void cancelRequested();

protected:
    void showEvent(QShowEvent *event) override;

private:
    void submit();
    /// Returns whether `dynakvd` is installed. If not, shows how to install it.
    bool checkForDaemon();
    void requestSample();
    void addRow(const Connection &connection);
    void setBusy(bool isBusy);

    QLineEdit *m_address;
    QLineEdit *m_accessFile;
    QPushButton *m_browse;
    QPushButton *m_connect;
    QLabel *m_message;
    QWidget *m_list; ///< The saved connections.
    QPushButton *m_sample;
    QLineEdit *m_install;
    QLabel *m_sampleHelp;
    bool m_isBusy = false;
};

} // namespace dynakv::admin
