// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/recovery/recovery.h"

#include "daemon/storage/format/frame_reader.h"
#include "daemon/storage/recovery/base_loader.h"

namespace dynakv::storage {
namespace {

base::Error explained(const base::Error &error, const DataPaths &paths, QByteArrayView remedy)
{
    return {error.code, paths.file.toUtf8() + ": " + error.message + "; " + remedy.toByteArray()};
}

constexpr QByteArrayView kRestoreRemedy =
    "nothing was changed: `dynakvd verify` shows what is readable and `dynakvd recover` writes it "
    "to a new file; or restore a backup, or move the directory away, so that this node starts "
    "empty and fetches everything from the other members";

/// Returns what an operator can do about a file that cannot be used.
QByteArrayView remedyFor(base::ErrorCode code)
{
    if (code == base::ErrorCode::Corrupt)
        return kRestoreRemedy;
    if (code == base::ErrorCode::Unsupported)
        return "open it with the version of DynaKV that wrote it";
    if (code == base::ErrorCode::NoSpace)
        return "make space on the disk, then start again";
    if (code == base::ErrorCode::Denied)
        return "make it readable and writable for this user";
    return "check the disk, then start again";
}

/// Recovers one file, once.
class Recovery
{
public:
    Recovery(base::FileSystem &files, const DataPaths &paths, table::Table &table,
             const RecoveryOptions &options)
        : m_files(files)
        , m_paths(paths)
        , m_table(table)
        , m_options(options)
    {
    }

    base::Result<OpenFile> run();

private:
    base::Result<void> openFile();
    base::Result<void> readSuperblock();
    base::Result<void> readBase();
    base::Result<void> readLog();
    base::Result<void> applyFrame(const Frame &frame);
    void followMetas();
    base::Result<void> handleLogEnd();
    [[nodiscard]] base::Error damage() const;
    base::Result<void> syncAll();

    base::FileSystem &m_files;
    const DataPaths &m_paths;
    table::Table &m_table;
    const RecoveryOptions &m_options;
    OpenFile m_open;
    std::unique_ptr<FileWindow> m_window;
    Superblock m_superblock;
    LogEnd m_end;
};

base::Result<OpenFile> Recovery::run()
{
    if (const auto opened = openFile(); !opened)
        return explained(opened.error(), m_paths, remedyFor(opened.error().code));
    for (const auto step : {&Recovery::readSuperblock, &Recovery::readBase, &Recovery::readLog,
                            &Recovery::handleLogEnd, &Recovery::syncAll}) {
        if (const auto done = (this->*step)(); !done)
            return explained(done.error(), m_paths, remedyFor(done.error().code));
    }
    m_open.report.generation = m_open.generation;
    m_open.report.fileBytes = m_open.chain.offset;
    const auto loss = m_open.metas.find(kLossMetaName.toByteArray());
    m_open.report.mayLack = loss != m_open.metas.end() && !loss->second.isEmpty();
    return std::move(m_open);
}

base::Result<void> Recovery::openFile()
{
    auto file = m_files.open(m_paths.file, base::FileSystem::OpenMode::ReadWrite);
    if (!file)
        return file.error();
    m_open.file = *std::move(file);
    const auto size = m_open.file->size();
    if (!size)
        return size.error();
    m_open.reservedBytes = *size;
    m_window = std::make_unique<FileWindow>(*m_open.file, *size);
    return {};
}

base::Result<void> Recovery::readSuperblock()
{
    const auto superblock = readSuperblocks(*m_window);
    if (!superblock)
        return superblock.error();
    m_superblock = superblock->superblock;
    m_open.report.isSuperblockDamaged = superblock->isOneDamaged;
    m_open.identity = m_superblock.identity;
    m_open.generation = m_superblock.generation;
    m_open.baseBytes = m_superblock.logOffset;
    m_open.chain = chainAtStart(m_open.identity, m_open.generation);
    m_open.chain.nextSeq = m_superblock.logSeq;
    if (m_window->fileBytes() < m_superblock.logOffset)
        return base::Error{
            base::ErrorCode::Corrupt,
            "its end is missing: it has " + QByteArray::number(m_window->fileBytes()) + " of the " +
                QByteArray::number(m_superblock.logOffset) + " bytes of its base section"};
    return {};
}

base::Result<void> Recovery::readBase()
{
    if (m_superblock.indexOffset == 0)
        return {};
    BaseLoader loader(m_files, m_paths.file, *m_window, m_superblock);
    const auto chain = loader.readIndex();
    if (!chain)
        return chain.error();
    m_open.chain = *chain;
    if (const auto read = loader.readMetas(m_open.metas); !read)
        return read;
    followMetas();
    m_open.report.records = static_cast<qint64>(loader.index().records());
    m_open.report.baseRecords = m_open.report.records;
    if (const auto loaded = loader.load(m_table, m_options.threads); !loaded)
        return loaded;
    followMetas();
    return {};
}

void Recovery::followMetas()
{
    if (m_options.followMetas)
        m_options.followMetas(m_open.metas, m_table);
}

base::Result<void> Recovery::readLog()
{
    FrameReader reader(*m_window, m_open.chain);
    for (;;) {
        const auto frame = reader.next();
        if (!frame)
            return frame.error();
        if (!*frame)
            break;
        if (const auto taken = applyFrame(**frame); !taken)
            return base::Error{taken.error().code, "the intact frame at byte " +
                                                       QByteArray::number((*frame)->offset) +
                                                       " holds " + taken.error().message};
    }
    m_open.chain = reader.chain();
    return {};
}

base::Result<void> Recovery::applyFrame(const Frame &frame)
{
    m_open.endsWithSeal = frame.header.is(FrameType::Seal);
    if (frame.header.is(FrameType::Base) || frame.header.is(FrameType::Index))
        return base::Error{base::ErrorCode::Corrupt, "a part of the base section"};
    bool hasMeta = false;
    EntrySink sink = sinkInto(m_table);
    sink.record = [this](const core::RecordView &record) {
        ++m_open.report.records;
        m_table.apply(record);
    };
    sink.meta = [this, &hasMeta](QByteArrayView name, QByteArrayView value) {
        hasMeta = true;
        m_open.metas.insert_or_assign(name.toByteArray(), value.toByteArray());
    };
    if (const auto read = readEntries(frame.header, frame.payload, sink); !read)
        return read;
    if (hasMeta)
        followMetas();
    return {};
}

base::Result<void> Recovery::handleLogEnd()
{
    const auto end = examineLogEnd(*m_window, m_open.chain);
    if (!end)
        return end.error();
    m_end = *end;
    if (m_end.torn == 0)
        return {};
    if (m_end.isDamage(m_open.chain.offset))
        return damage();
    m_open.report.tornBytes = m_end.torn;
    m_open.reservedBytes = m_open.chain.offset;
    return m_open.file->truncate(m_open.chain.offset);
}

base::Error Recovery::damage() const
{
    const qint64 offset = m_open.chain.offset;
    QByteArray missing;
    if (m_end.laterSeq > m_open.chain.nextSeq)
        missing = "; entries " + QByteArray::number(m_open.chain.nextSeq) + " to " +
                  QByteArray::number(m_end.laterSeq - 1) +
                  " are missing, the next intact data is at byte " +
                  QByteArray::number(m_end.laterOffset);
    return {base::ErrorCode::Corrupt, "acknowledged data is damaged at byte " +
                                          QByteArray::number(offset) +
                                          "; the file was once safe on the disk up to byte " +
                                          QByteArray::number(m_end.provenOffset) + missing};
}

base::Result<void> Recovery::syncAll()
{
    // A killed process may have left frames that are not synced yet. New frames will say that
    // everything before them is.
    if (const auto synced = m_open.file->sync(); !synced)
        return synced;
    // The file's name may not be synced either, if the start that created the file was interrupted.
    return m_files.syncDirectory(m_paths.directory);
}

} // namespace

base::Result<OpenFile> createFile(base::FileSystem &files, const DataPaths &paths,
                                  const FileIdentity &identity)
{
    constexpr QByteArrayView kRemedy = "check the disk and its free space";
    Superblock superblock;
    superblock.identity = identity;
    const QByteArray bytes = encodeSuperblock(superblock).repeated(2);
    auto file = files.open(paths.unfinished, base::FileSystem::OpenMode::Replace);
    if (!file)
        return explained(file.error(), paths,
                         file.error().code == base::ErrorCode::Denied
                             ? "make the directory writable for this user"
                             : kRemedy);
    const base::Written written = (*file)->writeAt(0, bytes);
    if (written.error)
        return explained(*written.error, paths, kRemedy);
    if (const auto synced = (*file)->sync(); !synced)
        return explained(synced.error(), paths, kRemedy);
    // Windows can only rename closed files.
    file->reset();
    if (const auto renamed = files.rename(paths.unfinished, paths.file); !renamed)
        return explained(renamed.error(), paths, kRemedy);
    if (const auto synced = files.syncDirectory(paths.directory); !synced)
        return explained(synced.error(), paths, kRemedy);
    file = files.open(paths.file, base::FileSystem::OpenMode::ReadWrite);
    if (!file)
        return explained(file.error(), paths, kRemedy);

    OpenFile open;
    open.file = *std::move(file);
    open.identity = identity;
    open.chain = chainAtStart(identity, open.generation);
    open.reservedBytes = kDataOffset;
    open.report.isNew = true;
    open.report.fileBytes = kDataOffset;
    return open;
}

base::Result<OpenFile> recoverFile(base::FileSystem &files, const DataPaths &paths,
                                   table::Table &table, const RecoveryOptions &options)
{
    return Recovery(files, paths, table, options).run();
}

} // namespace dynakv::storage
