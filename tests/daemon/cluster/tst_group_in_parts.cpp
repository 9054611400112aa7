// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/group_in_parts.h"

#include <QTest>

using namespace dynakv;
using cluster::GroupInParts;

namespace {

std::vector<core::WriteRequest> groupOf(const std::vector<qsizetype> &valueBytes)
{
    std::vector<core::WriteRequest> group;
    for (const qsizetype bytes : valueBytes) {
        core::WriteRequest write;
        write.key = QByteArray::number(static_cast<qulonglong>(group.size()));
        write.value = QByteArray(bytes, 'v');
        group.push_back(std::move(write));
    }
    return group;
}

} // namespace

class TestGroupInParts : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void groupIsSplitWithinLimits_data()
    {
        QTest::addColumn<std::vector<qsizetype>>("valueBytes");
        QTest::addColumn<std::vector<std::size_t>>("parts");
        const auto row = [](const char *name, const std::vector<qsizetype> &bytes,
                            const std::vector<std::size_t> &parts) {
            QTest::newRow(name) << bytes << parts;
        };
        constexpr qsizetype half = core::kGroupBytesMax / 2;
        row("one", {1}, {1});
        row("as many as may be", std::vector<qsizetype>(1000, 1), {1000});
        row("one more", std::vector<qsizetype>(1001, 1), {1000, 1});
        row("the most of a batch", std::vector<qsizetype>(10'000, 1),
            std::vector<std::size_t>(10, 1000));
        row("by bytes", {half, half - 10, half, 1}, {2, 2});
        row("larger than a part", {1, 40 * half, 1}, {1, 1, 1});
    }

    void groupIsSplitWithinLimits()
    {
        QFETCH(std::vector<qsizetype>, valueBytes);
        QFETCH(std::vector<std::size_t>, parts);
        std::vector<core::WriteOutcome> result;
        GroupInParts group(groupOf(valueBytes), [&result](auto outcomes) { result = outcomes; });
        std::vector<GroupInParts::Part> taken;
        std::size_t firstIndex = 0;
        while (group.hasPart()) {
            taken.push_back(group.takePart());
            QCOMPARE(taken.back().firstIndex, firstIndex);
            firstIndex += taken.back().writes.size();
        }
        QCOMPARE(taken.size(), parts.size());
        // Answer the parts in reverse order. The outcomes must still be in the order of the writes.
        for (std::size_t i = taken.size(); i-- > 0;) {
            QCOMPARE(taken[i].writes.size(), parts[i]);
            QVERIFY(result.empty());
            std::vector<core::WriteOutcome> outcomes(parts[i]);
            for (std::size_t at = 0; at < parts[i]; ++at)
                outcomes[at].detail = taken[i].writes[at].key;
            group.answer(taken[i].firstIndex, std::move(outcomes));
        }
        QCOMPARE(result.size(), valueBytes.size());
        for (std::size_t i = 0; i < result.size(); ++i)
            QCOMPARE(result[i].detail, QByteArray::number(static_cast<qulonglong>(i)));
    }
};

QTEST_APPLESS_MAIN(TestGroupInParts)
#include "tst_group_in_parts.moc"
