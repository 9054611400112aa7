// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/keys/list_page.h"

#include "daemon/core/data/key_hash.h"
#include "daemon/rest/keys/key_response.h"
#include "shared/base/api/key_page.h"
#include "shared/base/limits.h"

#include <QtEndian>

namespace dynakv::rest {
namespace {

/// Returns the largest size of a row in JSON without its value.
qsizetype jsonBytesAtMost(const QByteArray &key)
{
    constexpr qsizetype around = 200;
    return 6 * key.size() + around;
}

/// Returns the largest size of a row with its value.
qsizetype jsonBytesAtMost(const core::Record &record)
{
    constexpr qsizetype around = 64;
    const bool isRaw = !record.contentType.isEmpty();
    const qsizetype value = isRaw ? (record.value.size() + 2) / 3 * 4 : record.value.size();
    // Each byte of the content type may need an escape.
    return jsonBytesAtMost(record.key) + value + 6 * record.contentType.size() + around;
}

base::api::KeyEntry entryOf(const table::ListedKey &listed)
{
    base::api::KeyEntry entry{
        listed.key, listed.version.toString(), listed.valueBytes, core::updatedAtMsOf(listed), {}};
    if (listed.expiresAtMs != 0)
        entry.expiresAtMs = listed.expiresAtMs;
    return entry;
}

/// Writes the rows of a page. add() returns false if the row has to wait for the next page.
class PageWriter
{
public:
    explicit PageWriter(const ReadLive &readLive)
        : m_readLive(readLive)
    {
        m_keys.beginArray();
        m_prefixes.beginArray();
    }

    bool add(const table::ListedPrefix &group)
    {
        if (isFullFor(jsonBytesAtMost(group.prefix)))
            return false;
        writeMembers(m_prefixes.beginObject(),
                     base::api::PrefixEntry{group.prefix, group.count, group.isEstimated});
        m_prefixes.endObject();
        return true;
    }
    bool add(const table::ListedKey &listed)
    {
        if (m_readLive)
            return addWithValue(listed.key);
        if (isFullFor(jsonBytesAtMost(listed.key)))
            return false;
        writeMembers(m_keys.beginObject(), entryOf(listed));
        m_keys.endObject();
        return true;
    }
    ListPage finish(const QByteArray &lastRow, bool hasMore)
    {
        return {m_keys.endArray().take(), m_prefixes.endArray().take(), lastRow, hasMore};
    }

private:
    bool addWithValue(const QByteArray &key)
    {
        const auto record = m_readLive(key);
        if (!record)
            return true;
        if (isFullFor(jsonBytesAtMost(*record)))
            return false;
        writeMembers(m_keys.beginObject(), entryOf(core::rowOf(*record)));
        writeValue(m_keys, *record);
        m_keys.endObject();
        return true;
    }
    /// Whether a row of this size has to wait for the next page. The first one never does.
    [[nodiscard]] bool isFullFor(qsizetype bytes) const
    {
        constexpr qsizetype around = 4096; // For the cursor and the counts.
        const qsizetype held = m_keys.size() + m_prefixes.size() - 2; // Without the two `[`.
        const qsizetype limit =
            m_readLive ? base::limits::kValuePageBytesMax : base::limits::kPageBytesMax;
        return held != 0 && held + bytes + around > limit;
    }

    const ReadLive &m_readLive;
    JsonWriter m_keys;
    JsonWriter m_prefixes;
};

// A cursor holds: the format (1 byte), the hash of the query (8 bytes, big endian), and the key.
constexpr char kFormat = 1;
constexpr qsizetype kHeadBytes = 9;

QByteArray headFor(QByteArrayView query)
{
    QByteArray head(kHeadBytes, Qt::Uninitialized);
    head[0] = kFormat;
    qToBigEndian(core::hashBytes(query, 0), head.data() + 1);
    return head;
}

} // namespace

ListPage makeListPage(const table::Listing &listing, table::Order order, const ReadLive &readLive)
{
    PageWriter writer(readLive);
    auto key = listing.keys.begin();
    auto group = listing.prefixes.begin();
    const auto isKeyNext = [&] {
        if (key == listing.keys.end() || group == listing.prefixes.end())
            return group == listing.prefixes.end();
        return (key->key < group->prefix) == (order == table::Order::Ascending);
    };
    QByteArray lastRow;
    while (key != listing.keys.end() || group != listing.prefixes.end()) {
        const bool isKey = isKeyNext();
        if (!(isKey ? writer.add(*key) : writer.add(*group)))
            return writer.finish(lastRow, true);
        lastRow = isKey ? (key++)->key : (group++)->prefix;
    }
    // A search may have read keys after its last row.
    return writer.finish(listing.lastRow.isEmpty() ? lastRow : listing.lastRow, listing.hasMore);
}

QByteArray PageCursor::toText(QByteArrayView query) const
{
    return (headFor(query) + lastKey)
        .toBase64(QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals);
}

std::optional<PageCursor> PageCursor::fromText(QByteArrayView text, QByteArrayView query)
{
    if (text.size() > 2 * (kHeadBytes + base::limits::kKeyBytesMax))
        return std::nullopt;
    const auto decoded = QByteArray::fromBase64Encoding(
        text.toByteArray(),
        QByteArray::Base64UrlEncoding | QByteArray::AbortOnBase64DecodingErrors);
    if (!decoded || !decoded.decoded.startsWith(headFor(query)))
        return std::nullopt;
    PageCursor cursor{decoded.decoded.sliced(kHeadBytes)};
    if (cursor.lastKey.isEmpty() || cursor.lastKey.size() > base::limits::kKeyBytesMax)
        return std::nullopt;
    return cursor;
}

} // namespace dynakv::rest
