// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/watch/watch_event.h"

#include "daemon/core/data/lock.h"
#include "daemon/core/data/version.h"
#include "daemon/rest/keys/key_response.h"
#include "daemon/table/watch_demand.h"

#include <QRandomGenerator>
#include <QtEndian>

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <memory>
#include <mutex>
#include <utility>

namespace dynakv::rest {
namespace {

const char *nameOf(table::ChangeKind kind)
{
    return std::array{"put", "delete", "expire"}.at(static_cast<std::size_t>(kind));
}

void appendHead(QByteArray &text, const char *name, EventId id)
{
    text.append("event: ").append(name).append("\nid: ").append(id.toText()).append("\ndata: ");
}

/// Appends JSON as the data that ends an event. Each of its lines needs its own `data:`.
void appendData(QByteArray &text, QByteArrayView json)
{
    if (!json.contains('\n') && !json.contains('\r')) {
        text.append(json).append("\n\n");
        return;
    }
    for (qsizetype i = 0; i < json.size(); ++i) {
        const bool isPair = json[i] == '\r' && i + 1 < json.size() && json[i + 1] == '\n';
        if (isPair)
            continue;
        if (json[i] == '\n' || json[i] == '\r')
            text.append("\ndata: ");
        else
            text.append(json[i]);
    }
    text.append("\n\n");
}

/// Size of the encrypted part of an event id: one block of AES.
constexpr int kPlaceBytes = 16;

/// Encrypts or decrypts one block with a key that only this process knows.
QByteArray crypted(const QByteArray &block, bool isEncrypting)
{
    static const std::array<quint32, 4> key = [] {
        std::array<quint32, 4> random;
        QRandomGenerator::system()->fillRange(random.data(), random.size());
        return random;
    }();
    using Cipher = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;
    const auto start = [](int direction) {
        Cipher cipher(EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free);
        if (!cipher || EVP_CipherInit_ex(cipher.get(), EVP_aes_128_ecb(), nullptr,
                                         reinterpret_cast<const unsigned char *>(key.data()),
                                         nullptr, direction) != 1)
            qFatal("OpenSSL cannot encrypt an event id");
        EVP_CIPHER_CTX_set_padding(cipher.get(), 0);
        return cipher;
    };
    // Not thread_local: MinGW frees such objects before it calls their destructors.
    static const Cipher encrypting = start(1);
    static const Cipher decrypting = start(0);
    static std::mutex mutex;
    const std::lock_guard lock(mutex);
    QByteArray result(kPlaceBytes, '\0');
    int bytes = 0;
    EVP_CipherUpdate((isEncrypting ? encrypting : decrypting).get(),
                     reinterpret_cast<unsigned char *>(result.data()), &bytes,
                     reinterpret_cast<const unsigned char *>(block.constData()), kPlaceBytes);
    return result;
}

} // namespace

void appendChange(QByteArray &text, EventId id, const table::KeyChange &change,
                  const core::Record *record)
{
    appendHead(text, nameOf(change.kind), id);
    JsonWriter json;
    json.beginObject().bytes("key", change.key.toByteArray());
    json.text("version", change.version.toString());
    json.timestamp("updated_at", core::updatedAtMsOf(change));
    if (change.kind == table::ChangeKind::Put)
        json.integer("size", change.valueBytes);
    if (change.kind != table::ChangeKind::Expire && core::isOfTransaction(change.version))
        json.flag("transaction", true);
    if (record)
        writeValue(json, *record);
    appendData(text, json.endObject().take());
}

void appendBookmark(QByteArray &text, EventId id)
{
    appendHead(text, "bookmark", id);
    appendData(text, "{}");
}

void appendReset(QByteArray &text, EventId id, QByteArrayView reason)
{
    appendHead(text, "reset", id);
    appendData(text, JsonWriter().beginObject().text("reason", reason).endObject().take());
}

void appendComment(QByteArray &text)
{
    text.append(":\n\n");
}

EventId idBeforeListing(const table::Table &table, const core::ClusterView &view)
{
    if (view.placement.hasAllKeys())
        return {table.boot(), table.changes().lastSeq(), view.heldUpTo};
    // The member that lists may get a write later than the one that reports it first. If it lags
    // longer than this, cluster::ChangeFollower repeats the event when that member has the write.
    constexpr qint64 kLagNs = 2'000'000'000;
    const qint64 sinceNs = std::max<qint64>(1, table::steadyNs() - kLagNs);
    table.watchDemand().listed(sinceNs);
    return {table.boot(), table.changes().placeAt(sinceNs), 0, sinceNs};
}

QByteArray EventId::toText() const
{
    QByteArray place(kPlaceBytes, '\0');
    qToBigEndian(boot, place.data());
    qToBigEndian(seq, place.data() + sizeof(boot));
    QByteArray text = crypted(place, true).toHex();
    if (clock != 0)
        text += ':' + core::toHex16(clock);
    else if (sinceNs > 0)
        text += '-' + core::toHex16(static_cast<quint64>(sinceNs));
    return text;
}

std::optional<EventId> EventId::fromText(QByteArrayView text)
{
    constexpr qsizetype digits = 2 * kPlaceBytes;
    const auto clock = text.size() <= digits ? 0 : core::parseHex16(text.sliced(digits + 1));
    const QByteArray encrypted =
        QByteArray::fromHex(text.first(qMin(text.size(), digits)).toByteArray());
    if (encrypted.size() != kPlaceBytes || !clock)
        return std::nullopt;
    const QByteArray place = crypted(encrypted, false);
    EventId id{qFromBigEndian<quint64>(place.constData()),
               qFromBigEndian<quint64>(place.constData() + sizeof(boot)), *clock};
    if (text.contains('-'))
        id.sinceNs = static_cast<qint64>(std::exchange(id.clock, 0));
    return id.toText() == text ? std::optional(id) : std::nullopt; // Every id has one form.
}

} // namespace dynakv::rest
