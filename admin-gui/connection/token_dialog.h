// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/security/access_token.h"

#include <QDialog>
#include <QHash>

class QComboBox;
class QLabel;
class QLineEdit;
class QTreeWidget;

namespace dynakv::admin {

class Session;

/// Creates, lists and revokes tokens. Nodes know only revoked tokens, so the settings keep the
/// rights of those that were created or opened here. The tokens themselves can be copied until the
/// dialog closes, and are stored nowhere.
class TokenDialog final : public QDialog
{
    Q_OBJECT
public:
    TokenDialog(Session &session, const QString &accessFile, QWidget *parent);

private:
    void createToken(const security::ClusterSecrets &secrets);
    void remember(const security::Rights &rights, const QByteArray &token);
    [[nodiscard]] QByteArray selectedToken() const;
    void copyToken();
    void copyRedisUrl();
    void offerCopies();
    void revoke();
    void refresh();

    Session &m_session;
    QString m_setting;
    QHash<QString, QByteArray> m_tokens; ///< By their IDs.
    QString m_selectedId;
    QTreeWidget *m_list;
    QComboBox *m_place;
    QLineEdit *m_key;
    QLabel *m_note;
    QPushButton *m_copyToken = nullptr;
    QPushButton *m_copyUrl = nullptr;
};

} // namespace dynakv::admin
