// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes `Last-Event-ID` and the events of `GET /v1/watch`. Each valid id must have only one text
// form. Keys, values and types must not be able to end an event early.
#include "daemon/rest/keys/key_response.h"
#include "daemon/rest/watch/watch_event.h"
#include "shared/text/field_text.h"
#include "shared/text/strict_json.h"
#include "tests/fuzz/require.h"

#include <QByteArrayList>

#include <algorithm>
#include <cstdint>

namespace {

using namespace dynakv;
using rest::EventId;

/// Parses an event like a client and returns its data. Fails if it is not exactly one event.
QByteArray dataOf(const QByteArray &event, const QByteArray &id)
{
    require(event.endsWith("\n\n") && !event.contains('\r'));
    const QByteArrayList lines = event.chopped(2).split('\n');
    require(lines.size() >= 3 && lines[0] == "event: put" && lines[1] == "id: " + id);
    QByteArrayList data;
    for (const QByteArray &line : lines.mid(2)) {
        require(line.startsWith("data: "));
        data.append(line.sliced(6));
    }
    return data.join('\n');
}

void checkEvent(const QByteArray &key, const core::Record &record)
{
    const EventId id{0x0123456789abcdef, 7};
    const table::KeyChange change{table::ChangeKind::Put, {1, 2}, 3, key};
    QByteArray event;
    rest::appendChange(event, id, change, &record);
    const QByteArray object = dataOf(event, id.toText());
    const auto members = text::parseJsonObject(object);
    require(members.has_value());
    const auto named = std::find_if(members->begin(), members->end(), [](const auto &member) {
        return member.name == "key" || member.name == "key_b64";
    });
    require(named != members->end());
    const auto keyText = text::fromJsonString(named->text);
    require(keyText && key == (named->name == "key" ? *keyText : QByteArray::fromBase64(*keyText)));
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    const QByteArray text(reinterpret_cast<const char *>(data), static_cast<qsizetype>(size));
    if (const auto id = EventId::fromText(text))
        require(id->toText() == text);

    const QByteArray key = text.isEmpty() ? QByteArray("k") : text.left(1024);
    core::Record record;
    record.value = text;
    record.contentType = text::isMediaType(key) ? key : QByteArray("application/octet-stream");
    checkEvent(key, record);
    if (const auto body = text::parsePutBody("{\"value\":" + text + '}')) {
        record.value = body->value;
        record.contentType.clear();
        checkEvent(key, record);
    }
    return 0;
}
