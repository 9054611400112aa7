// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/cluster/cluster_report.h"

#include "clients/cli/output.h"
#include "shared/base/api/data_safety.h"

#include <map>

namespace dynakv::cli {
namespace {

using base::api::ClusterStatus;
using base::api::MemberProblem;
using base::api::MemberStatus;

/// Rounded up, so that a full node never shows less than 100 %.
QByteArray percentText(qint64 permille)
{
    return QByteArray::number((permille + 9) / 10) + " %";
}

Row rowOf(const MemberStatus &member, qint64 nowMs)
{
    const auto share = [](const std::optional<qint64> &permille) {
        return permille ? percentText(*permille) : "-";
    };
    return {(member.isSelf ? "* " : "  ") + safe(member.address),
            safe(member.state) + (member.mayLack ? " (repairing)" : ""),
            durationText(nowMs - member.sinceMs),
            member.keys ? QByteArray::number(*member.keys) : "-",
            member.bytes ? sizeText(*member.bytes) : "-",
            share(member.memoryUsedPermille),
            share(member.diskUsedPermille),
            member.rttMs ? QByteArray::number(*member.rttMs, 'f', 1) + " ms" : "-",
            member.version.isEmpty() ? "-" : safe(member.version),
            safe(member.id)};
}

bool isMember(const MemberStatus &member)
{
    return member.state != "left";
}

QByteArray copiesText(const ClusterStatus &status)
{
    const base::api::DataSafety safety = base::api::dataSafetyOf(status);
    return safety.headline + (safety.comparedAgoMs
                                  ? " Compared " + durationText(*safety.comparedAgoMs) + " ago."
                                  : "");
}

/// Returns a line of the overview, or nothing if \a text is empty.
QByteArray lineOf(const QByteArray &title, const QByteArray &text)
{
    return text.isEmpty() ? text : QByteArray(title.leftJustified(9) + oneLine(text) + '\n');
}

QByteArray layoutLines(const ClusterStatus &status)
{
    if (!status.isSpread())
        return {};
    std::vector<Row> rows{{"         NODE", "PARTITIONS", "ZONE"}};
    for (const MemberStatus &member : status.members) {
        if (isMember(member)) {
            rows.push_back(
                {"         " + safe(member.address),
                 QByteArray::number(member.partitions) + (member.isGivingAway ? " (leaving)" : ""),
                 member.zone.isEmpty() ? "-" : safe(member.zone)});
        }
    }
    return lineOf("layout", layoutText(status)) + table(rows);
}

/// Sums up the errors of all members that Redis would not give.
QByteArray refusalsText(const ClusterStatus &status)
{
    std::map<QByteArray, quint64> sums;
    for (const MemberStatus &member : status.members) {
        for (const auto &[kind, count] : member.redisRefusals)
            sums[kind] += static_cast<quint64>(count);
    }
    QByteArrayList parts;
    for (const auto &[kind, count] : sums)
        parts.append(safe(kind) + " (" + QByteArray::number(count) + ')');
    return parts.isEmpty() ? QByteArray() : "refused what Redis would do: " + parts.join(", ");
}

} // namespace

QByteArray memberTable(const ClusterStatus &status)
{
    std::vector<Row> rows{
        {"  ADDRESS", "STATE", "SINCE", "KEYS", "SIZE", "MEMORY", "DISK", "RTT", "VERSION", "ID"}};
    for (const MemberStatus &member : status.members)
        rows.push_back(rowOf(member, status.timeMs));
    return table(rows);
}

QByteArray overview(const ClusterStatus &status)
{
    qint64 all = 0;
    qint64 up = 0;
    QByteArray data = "unknown";
    QByteArray memory;
    for (const MemberStatus &member : status.members) {
        all += isMember(member) ? 1 : 0;
        up += member.state == "alive" ? 1 : 0;
        if (member.isSelf && member.keys && member.bytes)
            data = countText(*member.keys, "key") + ", " + sizeText(*member.bytes);
        if (member.isSelf && member.memory)
            memory = member.memory->text() + (status.isSpread() ? ", at this node" : "");
    }
    if (const auto &placement = status.placement; status.isSpread())
        data = "about " + countText(placement.keys, "key") + ", " + sizeText(placement.bytes);
    QByteArrayList caches;
    for (const base::api::Cache &cache : status.caches)
        caches += cacheText(cache);
    const std::vector<MemberProblem> problems = problemsOf(status);
    QByteArray text = "cluster  " +
                      (status.clusterId.isEmpty() ? "none yet" : safe(status.clusterId)) +
                      "\nnodes    " + QByteArray::number(up) + " of " + QByteArray::number(all) +
                      " up\ndata     " + data + "\ncopies   " + copiesText(status) + '\n' +
                      lineOf("memory", memory) + lineOf("caches", caches.join(", ")) +
                      lineOf("capacity", capacityText(status)) + layoutLines(status) +
                      lineOf("moves", movesText(status)) + lineOf("level", levelText(status)) +
                      lineOf("redis", refusalsText(status)) + "health   " +
                      (problems.empty() ? "good" : "needs attention") + '\n';
    for (const MemberProblem &problem : problems)
        text += "  - " + safe(problem.detail) + '\n';
    return text;
}

QByteArray cacheText(const base::api::Cache &cache)
{
    return safe(cache.prefix) + (cache.isOnlyExpiring ? " (only expiring keys)" : "");
}

} // namespace dynakv::cli
