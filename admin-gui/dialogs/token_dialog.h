// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/security/access_token.h"

#include <QDialog>

class QLineEdit;
class QTreeWidget;

namespace dynakv::admin {

class Session;

/// Creates, lists and revokes tokens. Nodes know only revoked tokens, so the settings keep the
/// rights of those that were created or opened here.
class TokenDialog final : public QDialog
{
    Q_OBJECT
public:
    TokenDialog(Session &session, const QString &accessFile, QWidget *parent);

private:
    void createToken(const security::ClusterSecrets &secrets);
    void remember(const security::Rights &rights);
    void revoke();
    void refresh();

    Session &m_session;
    QString m_setting;
    QTreeWidget *m_list;
    QLineEdit *m_key;
};

} // namespace dynakv::admin
