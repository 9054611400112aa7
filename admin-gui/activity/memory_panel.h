// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/activity/live_panel.h"
#include "admin-gui/connection/place.h"
#include "shared/base/api/key_usage.h"

class QComboBox;
class QLabel;
class QLineEdit;

namespace dynakv::admin {

class ShareList;

/// Shows what fills the memory of a place: by prefix, by kind and by expiry.
class MemoryPanel final : public LivePanel
{
    Q_OBJECT
public:
    MemoryPanel(Session &session, QWidget *parent);

private:
    void ask(QObject *context) override;
    void forget() override;
    void count(QObject *context);
    void showUsage();
    [[nodiscard]] Place place() const;

    QComboBox *m_places;
    QLineEdit *m_prefix;
    ShareList *m_folders;
    ShareList *m_kinds;
    ShareList *m_expiries;
    QLabel *m_state;
    QByteArray m_counted; ///< The prefix of m_usage.
    base::api::KeyUsage m_usage;
};

} // namespace dynakv::admin
