// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/network_cluster.h"

#include <QDir>
#include <QJsonArray>
#include <QJsonDocument>
#include <QTest>

#include <algorithm>
#include <cstdio>
#include <numeric>

namespace dynakv::test {
namespace {

constexpr quint16 kPort = 6660;

} // namespace

NetworkCluster::NetworkCluster(int machines, bool isProtected)
    : m_network(machines)
{
    for (int machine = 0; machine < machines; ++machine) {
        const QString directory = m_directory.filePath(QString::number(machine));
        QDir().mkpath(directory);
        m_nodes.push_back(
            std::make_unique<DaemonProcess>(base::Endpoint{"127.0.0.1", kPort}, directory));
        m_nodes.back()->setListenHost("0.0.0.0");
        if (isProtected)
            m_nodes.back()->protect();
        else
            m_nodes.back()->setOptions({QStringLiteral("--insecure-allow-remote")});
    }
}

NetworkCluster::~NetworkCluster()
{
    for (std::size_t machine = 0; machine < m_nodes.size(); ++machine) {
        const QByteArray log = m_nodes[machine]->log();
        // Check the log, because a killed node has no exit code.
        if (log.contains("Sanitizer: ") || log.contains("runtime error: "))
            QTest::qFail("a sanitizer reported an error in a node", __FILE__, __LINE__);
        if (QTest::currentTestFailed())
            std::fprintf(stderr, "--- log of machine %zu\n%s", machine, log.constData());
    }
}

bool NetworkCluster::start(int nodes)
{
    std::vector<int> all(static_cast<std::size_t>(nodes));
    std::iota(all.begin(), all.end(), 0);
    const auto keepsAllCopies = [&] {
        return nodes <= 3 || ask(0, "POST", "/v1/admin/copies?count=1024").status == 200;
    };
    return startNode(0) && waitUntil(keepsAllCopies, 30'000) &&
           std::all_of(all.begin() + 1, all.end(),
                       [this](int machine) { return startNode(machine); }) &&
           waitForMembers(all, all, 30'000) && waitForLinks(all);
}

bool NetworkCluster::waitForLinks(const std::vector<int> &machines, int timeoutMs)
{
    return std::all_of(machines.begin(), machines.end(), [&](int machine) {
        return waitUntil(
            [&] {
                const QByteArray target = "/key/never-there?w=all&timeout=500";
                return ask(machine, "DELETE", target).status == 200;
            },
            timeoutMs);
    });
}

bool NetworkCluster::startNode(int machine)
{
    const LocalNetwork::OnMachine at(m_network, machine);
    return node(machine).start(machine == 0 ? QList<QByteArray>{}
                                            : QList<QByteArray>{addressOf(0)});
}

QByteArray NetworkCluster::addressOf(int machine)
{
    return base::Endpoint{LocalNetwork::hostOf(machine), kPort}.toString();
}

HttpResult NetworkCluster::ask(int machine, const QByteArray &method, const QByteArray &target,
                               const QByteArray &body, int timeoutMs)
{
    const LocalNetwork::OnMachine at(m_network, machine);
    return node(machine).rest().begin(method, target, body).finish(timeoutMs);
}

QList<QByteArray> NetworkCluster::statesAt(int machine)
{
    QList<QByteArray> states;
    const QJsonObject cluster = ask(machine, "GET", "/v1/cluster").object();
    for (const QJsonValue each : cluster.value(QLatin1String("members")).toArray()) {
        states.push_back(each[QLatin1String("address")].toString().toLatin1() + ' ' +
                         each[QLatin1String("state")].toString().toLatin1());
    }
    return states;
}

QByteArray NetworkCluster::contentOf(int machine)
{
    QJsonArray content;
    QByteArray after;
    do {
        const HttpResult answer = ask(machine, "GET", "/v1/keys?values=true&limit=1000" + after);
        if (answer.status != 200) // It must not be equal to any other content.
            return addressOf(machine) + " gives no list: " + answer.body;
        const QJsonObject page = answer.object();
        for (const QJsonValue each : page.value(QLatin1String("keys")).toArray()) {
            content.append(QJsonArray{each[QLatin1String("key")], each[QLatin1String("version")],
                                      each[QLatin1String("value")]});
        }
        const QByteArray next = page.value(QLatin1String("next")).toString().toUtf8();
        after = next.isEmpty() ? QByteArray() : "&after=" + next;
    } while (!after.isEmpty());
    return QJsonDocument(content).toJson(QJsonDocument::Compact);
}

bool NetworkCluster::lists(int machine, const std::vector<int> &members)
{
    QList<QByteArray> expected;
    for (const int member : members)
        expected.push_back(addressOf(member));
    std::sort(expected.begin(), expected.end());
    const LocalNetwork::OnMachine at(m_network, machine);
    return node(machine).rest().members() == expected && node(machine).rest().isReady();
}

bool NetworkCluster::waitForMembers(const std::vector<int> &asked, const std::vector<int> &members,
                                    int timeoutMs)
{
    return waitUntil(
        [&] {
            return std::all_of(asked.begin(), asked.end(),
                               [&](int machine) { return lists(machine, members); });
        },
        timeoutMs);
}

bool NetworkCluster::waitForEqual(const std::vector<int> &machines, int timeoutMs)
{
    // A node that is behind shows the keys of another member, so it only seems to be equal.
    const auto areCurrent = [&] {
        return std::ranges::all_of(machines, [this](int machine) {
            return ask(machine, "GET", "/readyz?reads").status == 200 &&
                   ask(machine, "GET", "/metrics").body.contains("\ndynakv_behind 0\n");
        });
    };
    return waitUntil(
        [&] {
            if (!areCurrent())
                return false;
            const QByteArray first = contentOf(machines.front());
            return std::all_of(machines.begin() + 1, machines.end(),
                               [&](int machine) { return contentOf(machine) == first; }) &&
                   areCurrent();
        },
        timeoutMs);
}

} // namespace dynakv::test
