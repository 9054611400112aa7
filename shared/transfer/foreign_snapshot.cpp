// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/foreign_snapshot.h"

#include <QRegularExpression>

#include <array>
#include <utility>

namespace dynakv::transfer {
namespace {

struct SnapshotKind
{
    const char *start; ///< A regular expression for the first bytes, as Latin-1.
    const char *advice;
};

constexpr const char *kAofAdvice =
    "it is part of an append-only file (AOF), which only Redis or Valkey can read. Copy the whole "
    "appendonlydir, or before Redis 7 appendonly.aof, into an empty folder. There, start "
    "`redis-server --bind 127.0.0.1 --port 6390 --appendonly yes`, and run `dynakv import "
    "redis://127.0.0.1:6390 --only-missing`";

/// The first match counts. The ports are unusual, so that no command reaches a server in use.
constexpr std::array kSnapshotKinds{
    // An AOF can begin with an RDB. If that is loaded as a snapshot, the later writes are lost.
    SnapshotKind{R"((REDIS\d|VALKEY)\d{3}.*aof-(preamble|base)\xC0\x01)", kAofAdvice},
    SnapshotKind{R"((#TS:\d+\r\n)?\*\d+\r\n\$\d+\r\n)", kAofAdvice},
    SnapshotKind{R"(file [^\n]+ seq \d+ type [bhi]\b)", kAofAdvice}, // The manifest.
    SnapshotKind{R"((REDIS\d|VALKEY)\d{3})",
                 "it is a snapshot (RDB), which only Redis or Valkey can read. Copy it into an "
                 "empty folder as dump.rdb. There, start `redis-server --bind 127.0.0.1 --port "
                 "6390`, and run `dynakv import redis://127.0.0.1:6390 --only-missing`"},
    // The magic number of bbolt follows the header of the first page.
    SnapshotKind{R"(\x00{8}.{8}\xED\xDA\x0C\xED)",
                 "it looks like a snapshot of etcd, which only etcd can read. Run `etcdutl "
                 "snapshot restore FILE --data-dir restored` (etcdctl before 3.5), start `etcd "
                 "--data-dir restored --listen-client-urls http://127.0.0.1:2390 "
                 "--advertise-client-urls http://127.0.0.1:2390`, and run `etcdctl --endpoints "
                 "127.0.0.1:2390 get --prefix '' -w json | dynakv import - --only-missing`"},
    // The name of the first file in a tar archive.
    SnapshotKind{R"(meta\.json\x00)",
                 "it looks like a snapshot of Consul, which only Consul can read. Start `consul "
                 "agent -dev -http-port 8590`, and run `consul snapshot restore -http-addr "
                 "127.0.0.1:8590 FILE` and `consul kv export -http-addr 127.0.0.1:8590 | dynakv "
                 "import - --only-missing`"},
};

/// Returns the advice for a file that begins with \a start, or null if it is no snapshot.
const char *snapshotAdvice(const QByteArray &start)
{
    const QString text = QString::fromLatin1(QByteArrayView(start));
    for (const SnapshotKind &kind : kSnapshotKinds) {
        if (QRegularExpression(QLatin1String("(?s)^") + QLatin1String(kind.start))
                .match(text)
                .hasMatch())
            return kind.advice;
    }
    return nullptr;
}

} // namespace

JsonObjects::Source refusingSnapshots(JsonObjects::Source source)
{
    return [source = std::move(source),
            isFirst = true](qint64 bytesMax) mutable -> base::Result<QByteArray> {
        constexpr qint64 kStartBytes = 256;
        if (!std::exchange(isFirst, false))
            return source(bytesMax);
        QByteArray start;
        for (bool hasEnded = false; !hasEnded && start.size() < qMin(kStartBytes, bytesMax);) {
            const auto piece = source(bytesMax - start.size());
            if (!piece)
                return piece.error();
            start += *piece;
            hasEnded = piece->isEmpty();
            // The first record of a slow pipe must not wait for more bytes.
            if (const QByteArray first = start.left(8); first.contains('{') || first.contains('['))
                return start;
        }
        if (const char *const advice = snapshotAdvice(start.left(kStartBytes)))
            return base::Error{base::ErrorCode::Unsupported, advice};
        return start;
    };
}

} // namespace dynakv::transfer
