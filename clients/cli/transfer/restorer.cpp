// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/transfer/restorer.h"

#include "shared/client/exporter.h"
#include "shared/client/result_reader.h"

#include <algorithm>

namespace dynakv::cli {

Restorer::Restorer(Session &session, const TransferOptions &options)
    : FileImporter(session, options, "restored")
{
    input().keepCopy();
}

QByteArray Restorer::adviceOnDamage(qint64 intact, bool isExport) const
{
    if (intact > 0)
        return "; `dynakv import --force` loads the part before the damage";
    return isExport ? "" : "; `dynakv import` reads other files";
}

bool Restorer::beforeWrites(const Response &listed)
{
    const bool needsEmpty = !options().isModeNamed && !options().resumes && !options().isDryRun;
    if (!(needsEmpty ? checkEmpty(listed) : FileImporter::beforeWrites(listed)))
        return false;
    session().client().setDeadlineMs(client::kTransferDeadlineMs);
    return restoreSettings();
}

/// Refuses a restore among existing keys, because the user has not said what happens to them.
bool Restorer::checkEmpty(const Response &listed)
{
    if (!succeeded(listed))
        return false;
    if (const auto page = client::readPage(listed); page && page->keys.empty())
        return true;
    end(ExitCode::Conflict,
        "the cluster has keys" +
            (options().prefix.isEmpty() ? "" : " that begin with " + options().prefix) +
            ", so nothing was written; add --overwrite (they get the values of the file) or "
            "--only-missing (they keep their values)");
    return false;
}

/// Prints the settings that this restore applies, and then applies them. So the tokens are revoked
/// before any key can be read with them, and a cache cannot take the space of other keys.
bool Restorer::restoreSettings()
{
    if (!options().prefix.isEmpty())
        return true;
    transfer::ExportHeader header = plan().header;
    std::erase_if(header.revokedTokens,
                  [this](const auto &token) { return token.second <= status().timeMs / 1000; });
    if (options().isModeNamed && options().mode == WriteMode::OnlyMissing) {
        header.history.clear();
        header.caches.clear();
        header.copies = 0;
    }
    for (const transfer::SettingText &setting : describeSettings(header))
        print("setting from the backup: " + QByteArray(setting.name) + ": " + setting.text);
    if (options().isDryRun)
        return true;
    for (const auto &[id, untilSeconds] : header.revokedTokens) {
        if (!succeeded(session().ask(client::revokeRequest(id, untilSeconds))))
            return false;
    }
    for (const base::api::Cache &cache : header.caches) {
        if (!succeeded(session().ask(client::cacheRequest(cache, true))))
            return false;
    }
    m_historyRules = header.history;
    return header.copies == 0 || header.copies == status().placement.copies ||
           succeeded(session().ask(client::copiesRequest(header.copies)));
}

/// History is turned on after the keys are written. Otherwise each of them would get another
/// version, and the backup would not fit into a cluster of the old size.
bool Restorer::restoreHistoryRules()
{
    return std::ranges::all_of(m_historyRules, [this](const auto &rule) {
        return succeeded(session().ask(client::keepRequest(rule.first, rule.second)));
    });
}

bool Restorer::afterWrites()
{
    if (!restoreHistoryRules())
        return false;
    noteEndOfRestore();
    return true;
}

/// Tells the caches of the clients that no more keys will come.
void Restorer::noteEndOfRestore()
{
    const auto prefix = restoredPrefix(plan().header, plan().coverage, options().prefix);
    if (!prefix || writer().counts().failed > 0)
        return;
    const Response noted = session().ask(client::restoredRequest(*prefix));
    if (const QByteArray warning = client::restoredWarning(noted); !warning.isEmpty())
        print("warning: " + warning);
}

} // namespace dynakv::cli
