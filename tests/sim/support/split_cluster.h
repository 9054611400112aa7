// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/hybrid_clock.h"
#include "tests/sim/support/real_wire.h"
#include "tests/sim/support/sim_questions.h"

/// Simulated clusters with more members than copies.
namespace dynakv::sim::split {

using namespace core;

inline constexpr int kKeys = 600;

/// A cluster with three copies of each key.
struct Split : SimCluster
{
    explicit Split(quint64 seed = 1)
        : SimCluster(seed)
    {
        setCopies(3);
        useRealWire(*this);
    }

    bool begin(int nodes) { return form(nodes) && becomesBalanced(*this) && (run(1000), true); }
    /// The same with a memory limit for each node, and one zone of \a zones after the other.
    bool begin(int nodes, qint64 memoryBytes, const QByteArrayList &zones = {{}})
    {
        for (int node = 0; node < nodes; ++node) {
            setMemoryMax(addNode(node == 0 ? std::vector<int>() : std::vector{0}), memoryBytes);
            setZone(node, zones[node % zones.size()]);
        }
        startAll();
        return becomesBalanced(*this) && (run(2000), true);
    }
    int join(qint64 memoryBytes = 0)
    {
        setMemoryMax(addNode({0, 1, 2}), memoryBytes);
        start(count() - 1);
        return count() - 1;
    }
    /// Writes the keys 0 to \a keys - 1 in one batch. Returns how many were stored.
    int fill(int keys = kKeys, const QByteArray &value = "v", int node = 0)
    {
        WriteGroup group;
        for (int i = 0; i < keys; ++i)
            group.writes.push_back(
                {.key = keyOf(i), .value = value, .concern = kDefaultWriteConcern});
        return static_cast<int>(
            std::ranges::count(outcomesOf(node, group), WriteStatus::Done, &WriteOutcome::status));
    }
    /// Fills 1.8 MB of the memory of \a node with records that no other member has.
    void overfill(int node)
    {
        for (int i = 0; records(node).memoryBytes() < 1'800'000; ++i) {
            if (const QByteArray key = QByteArray::number(node) + keyOf(i);
                groupOf(key).isVoter(idOf(node)))
                storeLocally(node, {.key = key, .version = {1, 1}, .value = QByteArray(1000, 'x')});
        }
    }
    /// Returns the machine with the smallest id.
    [[nodiscard]] int first() const
    {
        int found = 0;
        for (int node = 1; node < count(); ++node)
            found = idOf(node) < idOf(found) ? node : found;
        return found;
    }
    [[nodiscard]] Group groupOf(const QByteArray &key, int node = 0) const
    {
        return view(node).placement.groups.at(slotOf(key).partition);
    }
    /// Returns the machines that have \a role for \a key, as \a node knows it.
    [[nodiscard]] std::vector<int> having(Role role, const QByteArray &key, int node = 0) const
    {
        std::vector<int> nodes;
        for (int each = 0; each < count(); ++each) {
            if (groupOf(key, node).roleOf(idOf(each)) == role)
                nodes.push_back(each);
        }
        return nodes;
    }
    [[nodiscard]] qint64 recordsInAll() const
    {
        qint64 sum = 0;
        for (int node = 0; node < count(); ++node)
            sum += isRunning(node) ? records(node).recordCount() : 0;
        return sum;
    }
    [[nodiscard]] int placesOf(int node) const
    {
        return memberSeenBy(*this, node, idOf(node)).places;
    }
    QByteArray valueAt(int node, const QByteArray &key, ReadConcern concern = {})
    {
        const ReadOutcome outcome = readOutcomeOf(*this, read(node, {key, concern}));
        return outcome.record ? outcome.record->value : outcome.detail;
    }
    ListingOutcome pageAt(int node, const ListQuery &query, bool hasValues = false)
    {
        const std::size_t listing = list(node, {query, hasValues});
        runUntil(5000, [&] { return listingResult(listing).isAnswered; });
        return listingResult(listing).outcome;
    }
};

/// Five members. The key moves from `outgoing` to `incoming`, and the test decides when.
struct Move : Split
{
    /// Returns when `incoming` is a learner and has copied the value "old".
    bool begin()
    {
        if (!Split::begin(4, memoryBytes) || fill(kKeys, "old") != kKeys)
            return false;
        run(restMs);
        setCodec([this](LinkId, Message message) {
            auto *const beat = std::get_if<Heartbeat>(&message);
            for (int node = 0; beat != nullptr && node < count(); ++node)
                beat->placement.confirmed =
                    diskState(node).layout.step < lastStep ? beat->placement.confirmed : 0;
            return message;
        });
        lastStep = stepAt(0) + 1;
        incoming = addNode({0, 1, 2});
        while (first() == incoming)
            wipe(incoming); // Draws another id, so that an old member writes the layouts.
        setMemoryMax(incoming, memoryBytes);
        start(incoming);
        run(5000);
        for (int i = 0; i < kKeys && groupOf(key).incoming == 0; ++i)
            key = keyOf(i);
        for (const int node : having(Role::Reader, key))
            (idOf(node) == groupOf(key).outgoing ? outgoing : staying) = node;
        return valueOn(*this, incoming, key) == "old";
    }
    [[nodiscard]] quint64 stepAt(int node) const { return view(node).placement.step; }
    /// Allows one more layout. Stops in the millisecond in which \a node has it.
    bool step(int node)
    {
        ++lastStep;
        for (int ms = 0; ms < 5000 && stepAt(node) < lastStep; ++ms)
            run(1);
        return stepAt(node) == lastStep;
    }
    void losePushesTo(int node)
    {
        setDelay([node](int, int to, const Message &message) {
            const bool isLost = to == node && std::holds_alternative<Push>(message);
            return isLost ? std::nullopt : std::optional(0);
        });
    }

    qint64 memoryBytes = 0;
    qint64 restMs = 0;    ///< Before the move.
    quint64 lastStep = 0; ///< Confirmations of this layout do not arrive.
    QByteArray key = keyOf(0);
    int incoming = 0;
    int outgoing = 0;
    int staying = 0;
};

} // namespace dynakv::sim::split
