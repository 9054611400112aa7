// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/tools/key_import.h"

#include "daemon/cluster/wire/persisted_state_codec.h"
#include "daemon/core/data/lock.h"
#include "daemon/pages/upload.h"
#include "daemon/storage/recovery/file_walk.h"
#include "daemon/storage/recovery/merged_files.h"
#include "daemon/storage/recovery/rescue.h"
#include "shared/transfer/future_entries.h"

#include <QDateTime>
#include <QDir>
#include <QFileInfo>
#include <QLoggingCategory>

#include <algorithm>
#include <future>
#include <utility>

namespace dynakv::tools {
namespace {

Q_LOGGING_CATEGORY(lcImport, "dynakv.app")

constexpr QLatin1String kImportPrefix("import-");

QStringList filesToImport(const QString &directory)
{
    QStringList paths;
    for (const QFileInfo &file :
         QDir(directory).entryInfoList({kImportPrefix + QLatin1String("*.db")}, QDir::Files))
        paths += file.absoluteFilePath();
    return paths;
}

/// Returns a new state if the file has none that can be read.
core::PersistedState stateIn(const storage::Metas &metas)
{
    const auto stored = metas.find(cluster::kStateMetaName.toByteArray());
    if (stored == metas.end())
        return {};
    const auto state = cluster::decodeState(stored->second);
    return state ? *state : core::PersistedState();
}

base::Result<void> readAll(const QString &path, const storage::MergedFiles::Visitor &visit)
{
    storage::MergedFiles file(base::realFileSystem());
    const auto checked = file.check(path);
    const auto added = checked ? file.add(*checked, ~core::PartitionSet()) : checked.error();
    return added ? file.read(visit) : added;
}

core::WriteRequest writeIfAbsent(const core::Record &record)
{
    core::WriteRequest write{record.key, record.kind, record.value, record.contentType};
    write.concern = core::kDefaultWriteConcern;
    write.condition.ifNoneMatch = core::VersionSet{true};
    write.expiresAtMs = record.expiresAtMs;
    return write;
}

} // namespace

base::Result<QString> setAsideForImport(const QString &directory)
{
    const auto nameFor = [](const storage::Metas &metas) -> base::Result<QString> {
        return QString(kImportPrefix) + QString::fromLatin1(core::toHex16(stateIn(metas).node));
    };
    return storage::setFileAside(base::realFileSystem(), QDir(directory).absolutePath(), nameFor);
}

void addRevokedTokens(const QString &directory, core::PersistedState &state)
{
    std::vector<core::RevokedToken> &tokens = state.revokedTokens;
    for (const QString &path : filesToImport(directory)) {
        storage::Metas metas;
        if (!storage::walkFile(base::realFileSystem(), path, storage::OnDamage::Skip,
                               {.meta = storage::storeIn(metas)}))
            continue; // The import reports it.
        const core::PersistedState old = stateIn(metas);
        for (const core::RevokedToken &token : old.revokedTokens) {
            if (!core::isRevoked(tokens, token.id) && tokens.size() < core::kRevokedTokensMax)
                tokens.insert(std::ranges::lower_bound(tokens, token, core::hasSmallerId), token);
        }
    }
}

bool hasFilesToImport(const QString &directory)
{
    return !filesToImport(directory).isEmpty();
}

KeyImport::KeyImport(const QString &directory, core::Coordinator &node,
                     std::atomic<bool> &isPending, const pages::Shape &shape)
    : m_node(node)
    , m_shape(shape)
{
    for (const QString &path : filesToImport(directory)) {
        const auto task = [this, path, directory, &isPending] {
            importFile(path);
            isPending = hasFilesToImport(directory);
        };
        if (!m_thread.post(task))
            qCWarning(lcImport, "cannot start a thread to import %s", qUtf8Printable(path));
    }
}

KeyImport::~KeyImport()
{
    const std::lock_guard lock(m_mutex);
    m_isInterrupted = true;
    m_interrupted.notify_all();
}

bool KeyImport::pause()
{
    std::unique_lock lock(m_mutex);
    return !m_interrupted.wait_for(lock, std::chrono::milliseconds(100),
                                   [this] { return m_isInterrupted; });
}

void KeyImport::importFile(const QString &path)
{
    constexpr std::size_t kWritesMax = 200;
    while (m_node.clusterView()->readiness != core::Readiness::Ready) {
        if (!pause())
            return;
    }
    Counts counts;
    std::vector<core::WriteRequest> writes;
    qsizetype bytes = 0;
    transfer::FutureEntries futureEntries(QDateTime::currentMSecsSinceEpoch());
    StoredTrees trees(std::bind_front(readAll, path));
    const auto take = [&](core::Record record, bool) -> base::Result<void> {
        if (core::isRoot(record)) {
            const auto parted = trees.partsOf(record, base::limits::kPartEntriesMax);
            if (!parted)
                return parted.error();
            if (core::isRoot(parted->record))
                return upload(*parted, counts);
            record = parted->record;
        }
        if (!record.isLive(QDateTime::currentMSecsSinceEpoch()) || core::isSlotKey(record.key) ||
            core::isOfTree(record.key))
            return {};
        writes.push_back(writeIfAbsent(record));
        writes.back().key = futureEntries.rewrite(record.key);
        bytes += record.key.size() + record.value.size();
        if (writes.size() < kWritesMax && bytes < core::kGroupBytesMax)
            return {};
        bytes = 0;
        return write(std::exchange(writes, {}), counts);
    };
    auto done = readAll(path, take);
    done = done ? write(std::move(writes), counts) : done;
    if (!done) {
        qCWarning(lcImport, "the import of %s has not ended: %s. The next start repeats it",
                  qUtf8Printable(path), done.error().message.constData());
        return;
    }
    const QFileInfo source(path);
    const QString kept = source.dir().filePath(QLatin1String("set-aside-") +
                                               source.fileName().sliced(kImportPrefix.size()));
    const bool isCleared = counts.existing > 0 ? QFile::rename(path, kept) : QFile::remove(path);
    if (!isCleared || !base::realFileSystem().syncDirectory(source.absolutePath()))
        qCWarning(lcImport, "move %s out of its directory, or the next start imports it again",
                  qUtf8Printable(path));
    QByteArray result = "brought its keys into the cluster: " + QByteArray::number(counts.added) +
                        " added, " + QByteArray::number(counts.existing) + " existed";
    if (counts.existing > 0)
        result += "; `dynakvd export " + kept.toUtf8() + "` shows the values that this node had";
    qCInfo(lcImport, "%s", result.constData());
}

void KeyImport::countExisting(const QByteArray &key, Counts &counts)
{
    constexpr qint64 kNamedMax = 20;
    if (++counts.existing <= kNamedMax)
        qCInfo(lcImport, "skipped %s: the cluster has a value for it",
               key.toPercentEncoding("/:").constData());
}

/// Repeats each part until it is decided, and begins again if the upload has ended meanwhile.
base::Result<void> KeyImport::upload(const StoredTrees::Parted &collection, Counts &counts)
{
    using Status = pages::Upload::Outcome::Status;
    const core::Record &root = collection.record;
    if (!root.isLive(QDateTime::currentMSecsSinceEpoch()))
        return {};
    if (m_node.clusterView()->featureLevel < core::kPageLevel)
        return base::Error{base::ErrorCode::Unsupported,
                           "it has a large collection, and not all members are upgraded"};
    pages::Upload next{.key = root.key,
                       .kind = text::collectionKindOf(root.contentType).value_or(pages::Kind::List),
                       .shape = m_shape,
                       .condition = writeIfAbsent(root).condition,
                       .expiresAtMs = root.expiresAtMs};
    while (next.part < std::ssize(collection.parts)) {
        // A part of a hash or a set is in the order of its tree, and has to be in that of its
        // names.
        const auto json = text::Collection::normalizedJson(
            next.kind, collection.parts[static_cast<std::size_t>(next.part)]);
        if (!json)
            return json.error();
        next.json = *json;
        next.isLast = next.part + 1 == std::ssize(collection.parts);
        const auto answer = std::make_shared<std::promise<core::TransactionOutcome>>();
        m_node.submit(next.toRequest(),
                      [answer](auto outcome) { answer->set_value(std::move(outcome)); });
        const core::TransactionOutcome outcome = answer->get_future().get();
        const auto *const added = std::any_cast<pages::Upload::Outcome>(&outcome.reply);
        if (added != nullptr && added->status == Status::ConditionFailed) {
            countExisting(root.key, counts);
            return {};
        }
        if (added != nullptr) {
            next.tree = added->status == Status::Done ? added->tree : 0;
            next.part = added->status == Status::Done ? next.part + 1 : 0;
        }
        if ((added == nullptr || next.part == 0) && !pause())
            return base::Error{base::ErrorCode::Busy, "the node stops"};
    }
    ++counts.added;
    return {};
}

/// Repeats each write until it is decided. The condition makes that safe.
base::Result<void> KeyImport::write(std::vector<core::WriteRequest> writes, Counts &counts)
{
    using Status = core::WriteOutcome::Status;
    constexpr int kTriesPerWarning = 300;
    for (int tries = 1; !writes.empty(); ++tries) {
        const auto answer = std::make_shared<std::promise<core::WriteGroup::Outcome>>();
        auto answered = answer->get_future();
        m_node.submit(core::WriteGroup{writes},
                      [answer](auto outcomes) { answer->set_value(std::move(outcomes)); });
        const core::WriteGroup::Outcome outcomes = answered.get();
        std::vector<core::WriteRequest> open;
        QByteArray why;
        for (std::size_t i = 0; i < writes.size(); ++i) {
            const bool isKey = !core::isHidden(writes[i].key);
            if (outcomes[i].status == Status::Done) {
                counts.added += isKey ? 1 : 0;
            } else if (outcomes[i].status != Status::ConditionFailed) {
                why = outcomes[i].detail;
                open.push_back(std::move(writes[i]));
            } else if (isKey) {
                countExisting(writes[i].key, counts);
            }
        }
        writes = std::move(open);
        if (!writes.empty() && tries % kTriesPerWarning == 20)
            qCWarning(lcImport, "the import of this node's keys waits: %s", why.constData());
        if (!writes.empty() && !pause())
            return base::Error{base::ErrorCode::Busy, "the node stops"};
    }
    return {};
}

} // namespace dynakv::tools
