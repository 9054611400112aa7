// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/storage_engine.h"
#include "daemon/storage/storage_worker.h"

#include <QCoreApplication>
#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QProcess>
#include <QTemporaryDir>
#include <QTest>

#include <cstdio>
#include <functional>

#ifdef Q_OS_UNIX
#include <csignal>
#include <sys/resource.h>
#include <unistd.h>
#endif

using namespace dynakv;
using namespace dynakv::storage;

namespace {

core::Record makeRecord(quint64 number, qsizetype bytes = 50)
{
    core::Record record;
    record.key = "key" + QByteArray::number(number);
    record.version = {number + 1, 1};
    record.value = QByteArray(bytes, 'v');
    return record;
}

/// A storage worker on the real disk and its table.
struct Node
{
    explicit Node(core::Durability durability = core::Durability::Sync)
        : worker(base::realFileSystem(), table, durability)
    {
    }

    table::Table table;
    StorageWorker worker;
};

/// An open storage engine on the real disk, with one record.
struct Engine
{
    explicit Engine(const QString &directory)
    {
        isOpen = engine.open(directory, newFileIdentity()) && takesWrites();
    }
    bool takesWrites()
    {
        engine.checkFile();
        const auto results = engine.commit({CommitRequest{{makeRecord(++number)}, {}}});
        return results.front().status == CommitResult::Status::Done;
    }
    /// Rewrites the file. Calls \a beforeSwap when the new one is complete.
    bool rewrite(const std::function<void()> &beforeSwap = [] {})
    {
        const auto writer = engine.beginRewrite();
        if (!writer)
            return false;
        base::Result<bool> isDone = false;
        while (isDone && !*isDone)
            isDone = (*writer)->step();
        beforeSwap();
        return isDone && engine.finishRewrite(**writer);
    }

    table::Table table;
    StorageEngine engine{base::realFileSystem(), table, {core::Durability::Sync, {}, 4096}};
    quint64 number = 0;
    bool isOpen = false;
};

QByteArray readAll(const QString &path)
{
    QFile file(path);
    return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray("<unreadable>");
}

bool writeAll(const QString &path, const QByteArray &bytes)
{
    QFile file(path);
    return file.open(QIODevice::WriteOnly) && file.write(bytes) == bytes.size();
}

/// Runs in a second process: opens the directory and prints the result.
int openInChild(const QString &directory)
{
    Node node;
    const auto report = node.worker.open(directory);
    std::puts(report ? "open" : report.error().message.constData());
    return report ? 0 : 1;
}

/// Runs in a second process: commits records until it is killed and prints the number of each.
int writeInChild(const QString &directory)
{
    Node node;
    if (!node.worker.open(directory))
        return 1;
    for (quint64 number = 0;; ++number) {
        if (!node.worker.commitAndWait({{makeRecord(number)}, {}}))
            return 1;
        std::printf("%llu\n", number);
        std::fflush(stdout);
    }
}

} // namespace

class TestStorageFiles : public QObject
{
    Q_OBJECT

private:
    [[nodiscard]] QString file() const { return m_directory + QStringLiteral("/storage.db"); }

    void createFile(int records)
    {
        Node node;
        QVERIFY(node.worker.open(m_directory));
        for (int i = 0; i < records; ++i)
            QVERIFY(node.worker.commitAndWait({{makeRecord(static_cast<quint64>(i))}, {}}));
    }

    std::unique_ptr<QTemporaryDir> m_temporary;
    QString m_directory;

private Q_SLOTS:
    void init()
    {
        m_temporary = std::make_unique<QTemporaryDir>();
        QVERIFY(m_temporary->isValid());
        m_directory = m_temporary->filePath(QStringLiteral("deep/data"));
    }

    void committedDataIsThereAfterARestart()
    {
        {
            Node node;
            const auto report = node.worker.open(m_directory);
            QVERIFY(report);
            QVERIFY(report->isNew);
            QVERIFY(node.worker.commitAndWait({{makeRecord(1)}, {{"identity", "me"}}}));
            QCOMPARE(node.table.find("key1"), std::optional(makeRecord(1)));
        }
        Node node;
        const auto report = node.worker.open(m_directory);
        QVERIFY(report);
        QVERIFY(!report->isNew);
        QCOMPARE(report->records, 1);
        QCOMPARE(report->tornBytes, 0);
        QCOMPARE(report->fileBytes, QFileInfo(file()).size());
        QCOMPARE(node.table.find("key1"), std::optional(makeRecord(1)));
        QCOMPARE(node.worker.metas(), (Metas{{"identity", "me"}}));
    }

    void removedDirectoryIsMadeAgain()
    {
#ifdef Q_OS_UNIX
        {
            Engine running(m_directory);
            QVERIFY(running.isOpen && QDir(m_directory).removeRecursively());
            QVERIFY(!running.takesWrites());
            QVERIFY(running.rewrite() && running.takesWrites());
            QVERIFY(!Engine(m_directory).isOpen); // It is locked again.
        }
        Node node;
        QVERIFY(node.worker.open(m_directory) && node.table.find("key1"));
#endif
    }

    /// The write comes before the next checkFile().
    void writeToRemovedFileIsNotAcknowledged()
    {
#ifdef Q_OS_UNIX
        Engine running(m_directory);
        QVERIFY(running.isOpen && QDir(m_directory).removeRecursively());
        const Engine second(m_directory);
        QVERIFY(second.isOpen);
        const auto results = running.engine.commit({CommitRequest { {makeRecord(9)}, {} }});
        QVERIFY(results.front().status != CommitResult::Status::Done);
        QVERIFY(results.front().detail.contains("if no other node uses that file"));
#endif
    }

    void removedLockFileLetsNobodyIn()
    {
#ifdef Q_OS_UNIX
        Engine running(m_directory);
        for (int round = 0; round < 2; ++round) { // The second round tests the replaced lock.
            QVERIFY(QFile::remove(DataPaths(m_directory).lock));
            Node second;
            const auto refused = second.worker.open(m_directory);
            QVERIFY(!refused && refused.error().code == base::ErrorCode::Busy);
            QVERIFY(running.takesWrites());
        }
#endif
    }

    /// The empty directory is what remains after its volume was unmounted.
    void movedDirectoryMustComeBack()
    {
#ifdef Q_OS_UNIX
        const QString moved = m_directory + QStringLiteral("-moved");
        Engine running(m_directory);
        QVERIFY(running.isOpen && QDir().rename(m_directory, moved) && QDir().mkdir(m_directory));
        QVERIFY(!running.takesWrites());
        QVERIFY(!running.rewrite());
        QVERIFY(QDir().rmdir(m_directory) && QDir().rename(moved, m_directory));
        QVERIFY(running.rewrite() && running.takesWrites());
#endif
    }

    void overwrittenFileIsRewritten_data()
    {
        QTest::addColumn<bool>("isWrittenAfter");
        QTest::newRow("idle") << false;
        QTest::newRow("a commit comes before the check") << true;
    }

    void overwrittenFileIsRewritten()
    {
#ifdef Q_OS_UNIX
        QFETCH(bool, isWrittenAfter);
        {
            Engine running(m_directory);
            const QByteArray old = readAll(file());
            QVERIFY(running.takesWrites());
            QVERIFY(writeAll(file(), old));
            if (isWrittenAfter)
                running.engine.commit({CommitRequest { {makeRecord(9)}, {} }});
            else
                running.engine.checkFile();
            QVERIFY(running.engine.broken());
            QVERIFY(running.engine.broken()->message.contains("overwritten"));
            QVERIFY(running.rewrite() && running.takesWrites() && running.takesWrites());
        }
        Node node;
        QVERIFY(node.worker.open(m_directory) && node.table.find("key2"));
        QVERIFY(!node.table.find("key9"));
#endif
    }

    void otherFileAtThePathIsNeverReplaced()
    {
#ifdef Q_OS_UNIX
        Engine running(m_directory);
        QVERIFY(running.isOpen);
        QVERIFY(!running.rewrite([&] { QVERIFY(QFile::remove(file()) && writeAll(file(), "x")); }));
        QVERIFY(!running.takesWrites());
        QVERIFY(!running.rewrite());
        QCOMPARE(readAll(file()), QByteArray("x"));
        QVERIFY(QFile::remove(file()));
        QVERIFY(running.rewrite() && running.takesWrites());
#endif
    }

    void onlyTheOwnerCanAccessTheFile()
    {
#ifdef Q_OS_UNIX
        createFile(1);
        constexpr auto kOwner = QFileDevice::ReadOwner | QFileDevice::WriteOwner;
        constexpr auto kUser = QFileDevice::ReadUser | QFileDevice::WriteUser;
        QCOMPARE(QFileInfo(file()).permissions(), kOwner | kUser);
        QCOMPARE(QFileInfo(m_directory).permissions(),
                 kOwner | kUser | QFileDevice::ExeOwner | QFileDevice::ExeUser);
#else
        QSKIP("this system uses access control lists");
#endif
    }

    void openDirectoryCannotBeOpenedAgain()
    {
        Node first;
        QVERIFY(first.worker.open(m_directory));
        Node second;
        const auto refused = second.worker.open(m_directory);
        QVERIFY(!refused);
        QCOMPARE(refused.error().code, base::ErrorCode::Busy);
        QVERIFY(refused.error().message.contains(m_directory.toUtf8()));
        QVERIFY(refused.error().message.contains("--data-dir"));

        QProcess child;
        child.start(QCoreApplication::applicationFilePath(),
                    {QStringLiteral("--open"), m_directory});
        QVERIFY(child.waitForFinished());
        QCOMPARE(child.exitCode(), 1);
        QCOMPARE(child.readAllStandardOutput().trimmed(), refused.error().message);
    }

    void lockIsReleasedOnClose()
    {
        createFile(1);
        Node node;
        QVERIFY(node.worker.open(m_directory));
    }

    void killedProcessLosesNoAcknowledgedData()
    {
        QProcess child;
        child.start(QCoreApplication::applicationFilePath(),
                    {QStringLiteral("--write"), m_directory});
        QByteArray output;
        while (output.count('\n') < 100) {
            QVERIFY(child.waitForReadyRead());
            output += child.readAllStandardOutput();
        }
        child.kill();
        QVERIFY(child.waitForFinished());
        output += child.readAllStandardOutput();
        output.truncate(output.lastIndexOf('\n'));

        Node node;
        QVERIFY(node.worker.open(m_directory));
        const quint64 last = output.mid(output.lastIndexOf('\n') + 1).toULongLong();
        for (quint64 number = 0; number <= last; ++number)
            QVERIFY(node.table.find("key" + QByteArray::number(number)));
    }

    void foreignFilesAreRejectedAndNotChanged_data()
    {
        QTest::addColumn<QByteArray>("content");
        QTest::addColumn<base::ErrorCode>("code");
        const QByteArray magic = QByteArray("\x89"
                                            "DYNDB\r\n\x1A\n",
                                            10);
        QTest::newRow("empty") << QByteArray() << base::ErrorCode::Corrupt;
        QTest::newRow("text") << QByteArray("hello") << base::ErrorCode::Corrupt;
        QTest::newRow("zeros") << QByteArray(10'000, '\0') << base::ErrorCode::Corrupt;
        QTest::newRow("cut superblock")
            << magic + QByteArray("\x01\0", 2) + QByteArray(100, '\0') << base::ErrorCode::Corrupt;
        QTest::newRow("preview format")
            << magic + QByteArray("\x00\0", 2) << base::ErrorCode::Unsupported;
        QTest::newRow("newer format")
            << magic + QByteArray("\x07\0", 2) << base::ErrorCode::Unsupported;
    }

    void foreignFilesAreRejectedAndNotChanged()
    {
        QFETCH(QByteArray, content);
        QFETCH(base::ErrorCode, code);
        QVERIFY(QDir().mkpath(m_directory));
        QVERIFY(writeAll(file(), content));
        Node node;
        const auto report = node.worker.open(m_directory);
        QVERIFY(!report);
        QCOMPARE(report.error().code, code);
        QVERIFY(report.error().message.contains(file().toUtf8()));
        QCOMPARE(readAll(file()), content);
    }

    void directoryNamedLikeTheFileIsRejected()
    {
        QVERIFY(QDir().mkpath(file()));
        Node node;
        QVERIFY(!node.worker.open(m_directory));
    }

    void fileNamedLikeTheDirectoryIsRejected()
    {
        const QString path = m_temporary->filePath(QStringLiteral("file"));
        QVERIFY(writeAll(path, "x"));
        for (const QString &directory : {path, path + QStringLiteral("/below")}) {
            Node node;
            const auto report = node.worker.open(directory);
            QVERIFY(!report);
            QVERIFY2(report.error().message.contains(path.toUtf8()),
                     report.error().message.constData());
        }
        QCOMPARE(readAll(path), "x");
    }

    void readOnlyDirectoryIsRejected()
    {
#ifdef Q_OS_UNIX
        if (::geteuid() == 0)
            QSKIP("root can write to every directory");
        const QString path = m_temporary->filePath(QStringLiteral("shut"));
        QVERIFY(QDir().mkdir(path));
        QVERIFY(QFile::setPermissions(path, QFileDevice::ReadOwner | QFileDevice::ExeOwner));
        for (const QString &directory : {path, path + QStringLiteral("/below")}) {
            Node node;
            const auto report = node.worker.open(directory);
            QVERIFY(!report);
            QCOMPARE(report.error().code, base::ErrorCode::Denied);
            QVERIFY(report.error().message.contains(directory.toUtf8()));
        }
#else
        QSKIP("this system uses access control lists");
#endif
    }

    void missingFileIsNotReplacedByAnEmptyOne()
    {
        createFile(1);
        QVERIFY(QFile::rename(file(), m_directory + QStringLiteral("/storage.db.old")));
        Node node;
        const auto report = node.worker.open(m_directory);
        QVERIFY(!report);
        QCOMPARE(report.error().code, base::ErrorCode::Corrupt);
        QVERIFY(report.error().message.contains("move storage.db.old out of the directory"));
        QVERIFY(!QFile::exists(file()));
    }

    void tornTailIsCutOffAndReportedOnce()
    {
        createFile(3);
        const QByteArray whole = readAll(file());
        QVERIFY(writeAll(file(), whole + "torn"));
        for (int start = 0; start < 2; ++start) {
            Node node;
            const auto report = node.worker.open(m_directory);
            QVERIFY(report);
            QCOMPARE(report->records, 3);
            QCOMPARE(report->tornBytes, start == 0 ? 4 : 0);
            QCOMPARE(readAll(file()), whole);
        }
    }

    void writesResumeWhenAFullDiskHasSpaceAgain()
    {
#ifdef Q_OS_UNIX
        // A limit on the file's size makes write(2) behave as on a full disk: short, then an error.
        rlimit before = {};
        QCOMPARE(::getrlimit(RLIMIT_FSIZE, &before), 0);
        const auto oldHandler = std::signal(SIGXFSZ, SIG_IGN);
        {
            Node node;
            QVERIFY(node.worker.open(m_directory));
            QVERIFY(node.worker.commitAndWait({{makeRecord(1)}, {}}));
            const qint64 size = QFileInfo(file()).size();
            rlimit tight = before;
            tight.rlim_cur = static_cast<rlim_t>(size + 3000);
            QCOMPARE(::setrlimit(RLIMIT_FSIZE, &tight), 0);
            // This record is larger than the space that is reserved after the log.
            const auto refused = node.worker.commitAndWait({{makeRecord(2, 3 << 20)}, {}});
            QVERIFY(!refused);
            QCOMPARE(refused.error().code, base::ErrorCode::NoSpace);
            QVERIFY(QFileInfo(file()).size() < size);
            QVERIFY(!node.table.find("key2"));
            QVERIFY(node.worker.commitAndWait({{makeRecord(3)}, {}}));
            QCOMPARE(::setrlimit(RLIMIT_FSIZE, &before), 0);
            QVERIFY(node.worker.commitAndWait({{makeRecord(4, 3 << 20)}, {}}));
        }
        std::signal(SIGXFSZ, oldHandler);
        Node node;
        const auto report = node.worker.open(m_directory);
        QVERIFY(report);
        QCOMPARE(report->records, 3);
        QCOMPARE(report->tornBytes, 0);
#else
        QSKIP("needs setrlimit");
#endif
    }

    /// If the directory seemed to be empty, a start would replace the data file.
    void failedListingIsAnError()
    {
#if defined(Q_OS_UNIX) && !DYNAKV_SANITIZED
        base::FileSystem &files = base::realFileSystem();
        const QString directory = QDir::tempPath();
        rlimit before = {};
        QCOMPARE(::getrlimit(RLIMIT_NOFILE, &before), 0);
        const rlimit none{0, before.rlim_max};
        QCOMPARE(::setrlimit(RLIMIT_NOFILE, &none), 0);
        const auto names = files.list(directory);
        QCOMPARE(::setrlimit(RLIMIT_NOFILE, &before), 0);
        QVERIFY(!names);
#else
        QSKIP("needs setrlimit, and the sanitizers need file descriptors");
#endif
    }

    void memoryModeCreatesNoFile()
    {
        Node node(core::Durability::Memory);
        QVERIFY(node.worker.open(m_directory));
        QVERIFY(node.worker.commitAndWait({{makeRecord(1)}, {}}));
        QVERIFY(node.table.find("key1"));
        QVERIFY(!QFile::exists(m_directory));
    }
};

int main(int argc, char *argv[])
{
    QCoreApplication application(argc, argv);
    const QStringList arguments = QCoreApplication::arguments();
    if (arguments.value(1) == QStringLiteral("--open"))
        return openInChild(arguments.value(2));
    if (arguments.value(1) == QStringLiteral("--write"))
        return writeInChild(arguments.value(2));
    TestStorageFiles test;
    return QTest::qExec(&test, argc, argv);
}

#include "tst_storage_files.moc"
