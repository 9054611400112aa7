// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/paged_clients.h"

#include "daemon/pages/parts.h"
#include "daemon/pages/upload.h"
#include "tests/support/page_walk.h"

namespace dynakv::sim {
namespace {

constexpr pages::Shape kTinyPages{256, 64};
constexpr int kMarks = 4; ///< The members whose score is the number of their set.

constexpr char kDatabase[] = "redis/0/";

QByteArray setNameOf(std::size_t key)
{
    return "set" + QByteArray::number(key);
}

/// The other members are the same in most sets, so a write leaves their pages alone.
text::Collection setOf(serial::Value value)
{
    text::Collection set{pages::Kind::SortedSet};
    if (value == serial::kNothing)
        return set;
    for (int i = std::array{0, 26, 30, 30, 38}.at(static_cast<std::size_t>(value % 5)); i > 0; --i)
        set.entries.push_back({'b' + QByteArray::number(i), {}, static_cast<double>(-i)});
    for (int i = 0; i < kMarks; ++i)
        set.entries.push_back({'m' + QByteArray::number(i), {}, static_cast<double>(value)});
    return set;
}

bool isUnknown(WriteStatus status)
{
    return status == WriteStatus::TooFewReplicas || status == WriteStatus::Failed;
}

/// Removes the \a expected words from the front of \a words, and returns whether they were there.
bool takeWords(QByteArrayList &words, const QByteArrayList &expected)
{
    const bool isThere = words.mid(0, expected.size()) == expected;
    words = words.mid(expected.size());
    return isThere;
}

} // namespace

redis::Program pagedProgram(const std::vector<redis::Args> &commands)
{
    redis::Program program{.key = kDatabase + commands.front().at(1),
                           .valueBytesMax = kTinyPages.valueBytesMax,
                           .isTransaction = commands.size() > 1,
                           .pageBytes = kTinyPages.pageBytes};
    for (const redis::Args &command : commands)
        redis::appendCommand(program.commands, command);
    return program;
}

core::TransactionRequest requestOf(const redis::Program &program)
{
    return {.function = redis::TransactionProgram{
                .steps = {{program, kDatabase}},
                .faultOf = [](const QByteArray &, bool) { return redis::Fault(); }}};
}

QByteArrayList wordsIn(const QByteArray &replies)
{
    QByteArrayList words;
    for (const QByteArrayView reply : redis::splitReplies(replies)) {
        for (const QByteArray &line : reply.toByteArray().replace('\r', "").split('\n')) {
            if (line == "$-1")
                words << "nil";
            else if (!line.isEmpty() && line[0] != '*' && line[0] != '$')
                words << line;
        }
    }
    return words;
}

QByteArrayList wordsIn(const std::any &transactionReply)
{
    const auto *const run = std::any_cast<redis::TransactionProgram::Run>(&transactionReply);
    return run != nullptr && !run->steps.empty() ? wordsIn(run->steps.front().replies)
                                                 : QByteArrayList();
}

QByteArray wrongPagesIn(const SimCluster &cluster)
{
    std::map<QByteArray, core::Record> live;
    for (int node = 0; node < cluster.count(); ++node) {
        for (const auto &[key, record] : cluster.records(node).all()) {
            if (record.isLive(cluster.wallMs(node)))
                live[key] = record;
        }
    }
    const auto valueOf = [&live](const QByteArray &key) {
        return live.contains(key) ? live.at(key).value : QByteArray();
    };
    std::set<QByteArray> used;
    for (const auto &[key, record] : live) {
        if (!core::isRoot(record))
            continue;
        const auto anchor = core::Anchor::fromBytes(
            valueOf(core::anchorKeyOf(core::RootHead::of(record.value).tree)));
        if (!testing::walkPages(record.value, valueOf, used) || !anchor || anchor->owner != key ||
            anchor->state != core::Anchor::State::Owned)
            return "a page or the anchor of " + key + " is lost";
    }
    for (const auto &[key, record] : live) {
        if (core::isOfTree(key) && !used.contains(key))
            return "no root has " + key.toPercentEncoding();
    }
    return {};
}

struct PagedClients::Snapshot
{
    std::shared_ptr<std::optional<core::SnapshotOutcome>> opened = {};
    std::optional<std::size_t> listing = {}; ///< The one that is under way.
    bool hasListed = false;
    std::vector<core::Record> roots = {}; ///< Those that are not read yet.
};

serial::Operation &PagedClients::addOperation()
{
    return m_operations.emplace_back(serial::Operation{.beganMs = m_cluster.nowMs()});
}

void PagedClients::end(serial::Operation &operation, const char *what, WriteStatus status)
{
    ++m_counts[what + (' ' + toText(status))];
    if (status == WriteStatus::Done)
        operation.endedMs = m_cluster.nowMs();
    else if (!isUnknown(status))
        operation = {};
}

Clients::Poll PagedClients::begin(int node)
{
    const auto key = static_cast<std::size_t>(random(serial::kKeys));
    const std::size_t other = (key + 1 + static_cast<std::size_t>(random(3))) % serial::kKeys;
    const int choice = random(24);
    if (choice == 0)
        return deletePlainly(node, key);
    if (choice == 1)
        return upload(node, key);
    if (choice == 2)
        return [this, read = Snapshot{m_cluster.openSnapshot(
                          node, {.prefix = "redis/0/set", .timeoutMs = 2000})}]() mutable {
            return readSnapshot(read);
        };
    Plan plan;
    planRead(plan, key, choice < 9 || random(3) == 0);
    if (choice < 9) {
        planRead(plan, other, true);
        return choice < 6 ? send(node, "quorum read", plan, kQuorum)
                          : send(node, "plain read", plan, core::ReadConcern{});
    }
    if (choice < 14) {
        planMove(plan, key, other, choice < 11);
        if (random(3) == 0)
            planWrite(plan, node, random(2) == 0 ? key : other);
        return send(node, choice < 11 ? "copy" : "rename", plan, {});
    }
    planWrite(plan, node, key);
    if (random(4) == 0)
        planWrite(plan, node, other);
    return send(node, "change", plan, {});
}

void PagedClients::planRead(Plan &plan, std::size_t key, bool isWhole)
{
    plan.commands.push_back({"ZMSCORE", setNameOf(key), "m0", "m1", "m2", "m3"});
    if (isWhole)
        plan.commands.push_back({"ZRANGE", setNameOf(key), "0", "-1", "WITHSCORES"});
    plan.readers.emplace_back([=](QByteArrayList &words, serial::Operation &operation) {
        QByteArrayList expected(kMarks, words.value(0));
        operation.finds[key] = words.value(0).toInt();
        for (const auto &entry : setOf(isWhole ? operation.finds[key] : 0).entries)
            expected << entry.name << QByteArray::number(entry.score);
        return takeWords(words, expected);
    });
}

void PagedClients::planWrite(Plan &plan, int node, std::size_t key)
{
    const serial::Value value = ++m_lastValue;
    const text::Collection set = setOf(value);
    plan.commands.push_back({"ZREMRANGEBYSCORE", setNameOf(key), "-inf",
                             '(' + QByteArray::number(kMarks - std::ssize(set.entries))});
    redis::Args &adding = plan.commands.emplace_back(redis::Args{"ZADD", setNameOf(key)});
    for (const auto &entry : set.entries)
        adding.insert(adding.end(), {QByteArray::number(entry.score), entry.name});
    const qint64 expiresAtMs = m_cluster.wallMs(node) + 5 + random(300);
    if (random(12) == 0) {
        m_expiring.insert(value);
        plan.commands.push_back({"PEXPIREAT", setNameOf(key), QByteArray::number(expiresAtMs)});
    } else {
        plan.commands.push_back({"PERSIST", setNameOf(key)});
    }
    plan.readers.emplace_back([=](QByteArrayList &words, serial::Operation &operation) {
        operation.writes[key] = value;
        const bool areNumbers = words.mid(0, 3).join().count(':') == 3;
        words = words.mid(3);
        return areNumbers;
    });
}

/// It follows the read of \a from.
void PagedClients::planMove(Plan &plan, std::size_t from, std::size_t to, bool isCopy)
{
    plan.commands.push_back({isCopy ? "COPY" : "RENAME", setNameOf(from), setNameOf(to)});
    if (isCopy)
        plan.commands.back().emplace_back("REPLACE");
    plan.readers.emplace_back([=](QByteArrayList &words, serial::Operation &operation) {
        if (operation.finds[from] == serial::kNothing)
            return takeWords(words, {isCopy ? ":0" : "-ERR no such key"});
        operation.writes[to] = operation.finds[from];
        if (!isCopy)
            operation.writes[from] = serial::kNothing;
        return takeWords(words, {isCopy ? ":1" : "+OK"});
    });
}

/// A plain read can be old, so it is not a part of the history. It must still be whole.
Clients::Poll PagedClients::send(int node, const char *what, const Plan &plan,
                                 std::optional<core::ReadConcern> reads)
{
    serial::Operation &operation = addOperation();
    const auto note = [&operation, readers = plan.readers](const std::any &reply) {
        operation = {.beganMs = operation.beganMs};
        QByteArrayList words = wordsIn(reply);
        return std::ranges::all_of(readers, [&](auto &read) { return read(words, operation); }) &&
               words.isEmpty();
    };
    const redis::Program program = pagedProgram(plan.commands);
    core::TransactionRequest request = requestOf(program);
    request.reads = reads;
    request.effort = static_cast<core::Effort>(std::max(0, random(9) - 6));
    (random(2) == 0 && !reads ? request.keys : request.likelyKeys).push_back(program.key);
    const bool counts = !reads || *reads == kQuorum;
    // Only the last run can have committed.
    request.function = [=, run = request.function](const core::TransactionInput &input) {
        core::TransactionResult result = run(input);
        if (counts)
            note(result.reply);
        return result;
    };
    return [=, this, &operation, asked = m_cluster.transact(node, request)] {
        const auto &outcome = m_cluster.transactionOutcome(asked);
        if (!outcome)
            return false;
        if (outcome->written.status == WriteStatus::Done && !note(outcome->reply))
            m_wrong = QByteArray::number(m_cluster.nowMs()) + ": a " + what + " has answered " +
                      wordsIn(outcome->reply).join(' ');
        end(operation, what, outcome->written.status);
        if (!counts)
            operation = {};
        return true;
    };
}

/// A write of a batch replaces a lock without asking.
Clients::Poll PagedClients::deletePlainly(int node, std::size_t key)
{
    serial::Operation &operation = addOperation();
    operation.writes[key] = serial::kNothing;
    const core::WriteRequest write{
        .key = kDatabase + setNameOf(key), .kind = core::RecordKind::Tombstone, .concern = kQuorum};
    return [this, &operation, asked = m_cluster.writeGroup(node, {{write}})] {
        const auto &outcomes = m_cluster.groupOutcome(asked);
        if (!outcomes.empty())
            end(operation, "deletion", outcomes.front().status);
        return !outcomes.empty();
    };
}

/// Sends two parts. Sometimes it gives up after the first.
Clients::Poll PagedClients::upload(int node, std::size_t key)
{
    m_lastValue += m_lastValue % 5 == 4 ? 2 : 1;
    const serial::Value value = m_lastValue;
    const auto partOf = [=](qint64 part, core::TreeId tree) {
        text::Collection set = setOf(value);
        const auto middle = set.entries.begin() + 12;
        set.entries.erase(part == 0 ? middle : set.entries.begin(),
                          part == 0 ? set.entries.end() : middle);
        return pages::Upload{
            kDatabase + setNameOf(key), set.kind, set.toJson(), kTinyPages, tree, part, part == 1}
            .toRequest();
    };
    return [=, this, &operation = addOperation(),
            asked = m_cluster.transact(node, partOf(0, 0))]() mutable {
        const auto outcome = m_cluster.transactionOutcome(asked);
        if (!outcome)
            return false;
        const auto *const added = std::any_cast<pages::Upload::Outcome>(&outcome->reply);
        if (added != nullptr && added->status != pages::Upload::Outcome::Status::Done)
            m_wrong = "an upload has lost its pages";
        if (!operation.writes.empty())
            end(operation, "upload", outcome->written.status);
        if (!operation.writes.empty() || added == nullptr || random(5) == 0 ||
            !m_cluster.isRunning(node))
            return true;
        operation.writes[key] = value;
        asked = m_cluster.transact(node, partOf(1, added->tree));
        return false;
    };
}

/// Lists the keys, and reads the pages of each root, each at any node after a pause. Returns
/// whether the snapshot has been read, or has failed.
bool PagedClients::readSnapshot(Snapshot &read)
{
    const auto &opened = *read.opened;
    if (!opened || opened->status != core::SnapshotOutcome::Status::Open)
        return opened.has_value();
    if (const int node = random(m_cluster.count()); !read.listing) {
        core::ListingRequest request{.query = {.prefix = "redis/0/set", .limit = 9},
                                     .hasValues = true};
        if (read.hasListed)
            request = pages::partRequest(read.roots.back(), std::nullopt);
        request.snapshot = opened->id;
        if (random(40) == 0 && isReady(m_cluster, node))
            read.listing = m_cluster.list(node, request);
        return false;
    }
    const auto &[isAnswered, outcome] = m_cluster.listingResult(*read.listing);
    if (!isAnswered || !outcome.page)
        return isAnswered;
    read.listing.reset();
    const std::vector<core::Record> &values = outcome.page->values;
    if (!std::exchange(read.hasListed, true)) {
        std::ranges::copy_if(values, std::back_inserter(read.roots), core::isRoot<core::Record>);
    } else {
        const QByteArray json = values.empty() ? QByteArray("{}") : values.front().value;
        const auto mark = text::CollectionText(pages::Kind::SortedSet, json).find("m0");
        if (!mark || json != setOf(static_cast<int>(mark->score())).toJson())
            m_wrong = QByteArray::number(m_cluster.nowMs()) + ": a snapshot has found " + json;
        ++m_counts["root in a snapshot done"];
        read.roots.pop_back();
    }
    return read.roots.empty();
}

QByteArray PagedClients::check()
{
    Plan plan;
    for (std::size_t key = 0; key < serial::kKeys; ++key)
        planRead(plan, key, true);
    for (int node = 0; node < m_cluster.count(); ++node) {
        finish(send(node, "quorum read", plan, kQuorum));
        if (m_operations.back().endedMs == serial::kNever)
            return "a read failed in a healthy cluster";
    }
    if (m_wrong.isEmpty() &&
        !serial::isStrictlySerializable({{m_operations.begin(), m_operations.end()}, m_expiring}))
        return "no order explains the answers about the sorted sets";
    // An upload that was given up keeps its pages for two minutes.
    m_cluster.runUntil(core::Anchor::kUploadIdleMs + 60'000, [this] {
        m_cluster.run(1000);
        return wrongPagesIn(m_cluster).isEmpty();
    });
    return m_wrong + wrongPagesIn(m_cluster);
}

Clients::Poll QueueClients::begin(int node)
{
    ++m_requests;
    return random(5) < 3 ? push(node) : move(node);
}

Clients::Poll QueueClients::push(int node)
{
    redis::Args command{"RPUSH", "waiting"};
    for (int count = 1 + random(12); count > 0; --count)
        command.push_back("job" + QByteArray::number(++m_numbers));
    const std::vector jobs(command.begin() + 2, command.end());
    m_unknown.insert(jobs.begin(), jobs.end());
    const redis::Program program = pagedProgram({command});
    core::WriteRequest update = redis::toUpdate(program);
    update.concern = kQuorum;
    return [=, this, asked = m_cluster.write(node, update), isUpdate = true]() mutable {
        if (isUpdate ? !m_cluster.result(asked).isAnswered : !m_cluster.transactionOutcome(asked))
            return false;
        const core::WriteOutcome outcome = isUpdate ? m_cluster.result(asked).outcome
                                                    : m_cluster.transactionOutcome(asked)->written;
        if (isUpdate && outcome.status == WriteStatus::Rejected && m_cluster.isRunning(node)) {
            asked = m_cluster.transact(node, requestOf(program));
            return isUpdate = false;
        }
        ++m_counts[(isUpdate ? "push as an update " : "push as a transaction ") +
                   toText(outcome.status)];
        for (const QByteArray &job : jobs) {
            if (outcome.status == WriteStatus::Done)
                m_acknowledged.insert(job);
            if (!isUnknown(outcome.status))
                m_unknown.erase(job);
        }
        return true;
    };
}

Clients::Poll QueueClients::move(int node)
{
    const std::vector<redis::Args> moves(static_cast<std::size_t>(2 + random(10)),
                                         {"LMOVE", "waiting", "done", "LEFT", "RIGHT"});
    return [this, asked = m_cluster.transact(node, requestOf(pagedProgram(moves)))] {
        const auto &outcome = m_cluster.transactionOutcome(asked);
        if (outcome)
            ++m_counts["move " + toText(outcome->written.status)];
        if (outcome && wordsIn(outcome->reply).join().contains("ERR"))
            m_wrong = "a move has answered " + wordsIn(outcome->reply).join(' ');
        return outcome.has_value();
    };
}

QByteArray QueueClients::check()
{
    core::TransactionRequest request =
        requestOf(pagedProgram({{"LRANGE", "done", "0", "-1"}, {"LRANGE", "waiting", "0", "-1"}}));
    request.reads = kQuorum;
    const std::size_t asked = m_cluster.transact(0, request);
    finish([&] { return m_cluster.transactionOutcome(asked).has_value(); });
    const auto outcome = m_cluster.transactionOutcome(asked).value_or(core::TransactionOutcome());
    for (const QByteArray &job : wordsIn(outcome.reply)) {
        if (m_acknowledged.erase(job) + m_unknown.erase(job) == 0)
            return job + " was refused, or is there twice";
    }
    return m_acknowledged.empty() ? m_wrong : *m_acknowledged.begin() + " is lost";
}

} // namespace dynakv::sim
