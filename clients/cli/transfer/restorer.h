// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/transfer/file_importer.h"

namespace dynakv::cli {

/// Runs `dynakv restore`. Beyond an import, it always checks its input first, writes the settings
/// and the history of the backup, and tells the cluster when it has ended.
class Restorer final : public FileImporter
{
public:
    Restorer(Session &session, const TransferOptions &options);

private:
    bool beforeWrites(const Response &listed) override;
    bool afterWrites() override;
    [[nodiscard]] bool writesHistory() const override { return session().rights()->isUnlimited; }
    [[nodiscard]] QByteArray adviceOnDamage(qint64 intact, bool isExport) const override;

    bool checkEmpty(const Response &listed);
    bool restoreSettings();
    bool restoreHistoryRules();
    void noteEndOfRestore();

    std::map<QByteArray, qint64> m_historyRules = {}; ///< The settings to apply after the keys.
};

} // namespace dynakv::cli
