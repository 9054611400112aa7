// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/connections.h"

#include "admin-gui/widgets/display_text.h"
#include "shared/base/limits.h"

#include <QSettings>
#include <QUrl>

#include <algorithm>

namespace dynakv::admin {

QString displayConnection(const Connection &connection)
{
    QStringList parts{connection.name, connection.address, connection.access,
                      connection.isReadOnly ? tr("read only") : QString()};
    parts.removeAll(QString());
    return parts.join(QStringLiteral("  ·  "));
}

base::Result<base::Endpoint> parseNodeAddress(const QString &text)
{
    const QString address = text.trimmed();
    const QUrl url(address);
    // The Redis port of a node says which port to use instead. A password is left out.
    const bool isUrl = !url.authority().isEmpty() &&
                       (url.scheme().startsWith(u"http") || url.scheme().startsWith(u"redis"));
    return base::parseEndpoint((isUrl ? url.authority().section(u'@', -1) : address).toUtf8(),
                               base::limits::kApiPortDefault);
}

namespace connections {
namespace {

const QString kList = QStringLiteral("connections");

void store(const std::vector<Connection> &all)
{
    QSettings settings;
    settings.remove(kList);
    settings.beginWriteArray(kList);
    for (const Connection &each : all) {
        settings.setArrayIndex(static_cast<int>(&each - all.data()));
        settings.setValue(QStringLiteral("address"), each.address);
        settings.setValue(QStringLiteral("accessFile"), each.accessFile);
        settings.setValue(QStringLiteral("access"), each.access);
        settings.setValue(QStringLiteral("clusterId"), each.clusterId);
        settings.setValue(QStringLiteral("name"), each.name);
        settings.setValue(QStringLiteral("colour"), each.colour);
        settings.setValue(QStringLiteral("readOnly"), each.isReadOnly);
        QStringList members;
        for (const base::Endpoint &member : each.members)
            members += QString::fromUtf8(member.toString());
        settings.setValue(QStringLiteral("members"), members.join(u' '));
    }
    settings.endArray();
}

void remove(std::vector<Connection> &all, const Connection &connection)
{
    std::erase_if(all, [&connection](const auto &each) { return each.isSame(connection); });
}

void copySettings(const Connection &from, Connection &to)
{
    to.name = from.name;
    to.colour = from.colour;
    to.isReadOnly = from.isReadOnly;
}

} // namespace

std::vector<Connection> all()
{
    QSettings settings;
    std::vector<Connection> all(
        static_cast<std::size_t>(std::clamp(settings.beginReadArray(kList), 0, int{kKeptMax})));
    for (Connection &each : all) {
        settings.setArrayIndex(static_cast<int>(&each - all.data()));
        each.address = settings.value(QStringLiteral("address")).toString();
        each.accessFile = settings.value(QStringLiteral("accessFile")).toString();
        each.access = settings.value(QStringLiteral("access")).toString();
        each.clusterId = settings.value(QStringLiteral("clusterId")).toByteArray();
        each.name = settings.value(QStringLiteral("name")).toString();
        each.colour = settings.value(QStringLiteral("colour")).toString();
        each.isReadOnly = settings.value(QStringLiteral("readOnly")).toBool();
        for (const QString &text :
             settings.value(QStringLiteral("members")).toString().split(u' ')) {
            if (const auto member = base::parseEndpoint(text.toUtf8()))
                each.members.push_back(*member);
        }
    }
    settings.endArray();
    return all;
}

void remember(const Connection &connection)
{
    std::vector<Connection> kept = all();
    remove(kept, connection);
    for (Connection &each : kept)
        if (!each.clusterId.isEmpty() && each.clusterId == connection.clusterId)
            copySettings(connection, each);
    if (kept.size() >= kKeptMax) {
        const auto unnamed = std::find_if(kept.rbegin(), kept.rend(),
                                          [](const auto &each) { return each.name.isEmpty(); });
        kept.erase(unnamed == kept.rend() ? std::prev(kept.end()) : std::prev(unnamed.base()));
    }
    kept.insert(kept.begin(), connection);
    store(kept);
}

void forget(const Connection &connection)
{
    std::vector<Connection> kept = all();
    remove(kept, connection);
    store(kept);
}

QString accessFileFor(const base::Endpoint &node)
{
    std::optional<QString> ofCluster;
    for (const Connection &each : all()) {
        if (each.address.toUtf8() == node.toString())
            return each.accessFile;
        if (!ofCluster && std::ranges::count(each.members, node) > 0)
            ofCluster = each.accessFile;
    }
    return ofCluster.value_or(QString());
}

Connection recognise(const Connection &connection)
{
    const std::vector<Connection> kept = all();
    const auto same = std::ranges::find_if(
        kept, [&connection](const auto &each) { return each.isSame(connection); });
    // The address may belong to another cluster now.
    if (same != kept.end() && (connection.clusterId.isEmpty() || same->clusterId.isEmpty() ||
                               same->clusterId == connection.clusterId))
        return *same;
    Connection found = connection;
    const auto sibling = std::ranges::find(kept, connection.clusterId, &Connection::clusterId);
    if (!connection.clusterId.isEmpty() && sibling != kept.end())
        copySettings(*sibling, found);
    return found;
}

} // namespace connections
} // namespace dynakv::admin
