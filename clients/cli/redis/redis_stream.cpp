// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/redis/redis_stream.h"

#include "shared/text/collection.h"
#include "shared/text/stream_row.h"

#include <functional>
#include <map>

namespace dynakv::cli {
namespace {

/// Walks through the elements of a reply.
class ElementReader
{
public:
    using Fields = std::map<QByteArray, QByteArray>;
    using Readers = std::map<QByteArray, std::function<void()>>;

    explicit ElementReader(const RedisReply &reply)
        : m_reply(reply)
    {
    }

    /// Reads one element, and returns the texts in it, also those of inner arrays.
    std::vector<QByteArray> texts()
    {
        std::vector<QByteArray> all;
        for (qint64 left = 1; left > 0 && isIntact; --left) {
            const qint64 element = next();
            left += std::max<qint64>(element, 0);
            if (element == RedisReply::kItem)
                all.push_back(m_reply.items.value(m_item++));
        }
        return all;
    }
    /// Reads an array. \a readElement has to read \a step elements with each call.
    void array(const std::function<void()> &readElement, qint64 step = 1)
    {
        qint64 left = next();
        isIntact &= left >= 0 && left % step == 0;
        for (; left > 0 && isIntact; left -= step)
            readElement();
    }
    /// Reads names and values. A value is an array whose elements go to its reader, or a text.
    Fields map(const Readers &readers)
    {
        Fields fields;
        array(
            [&] {
                const std::vector<QByteArray> name = texts();
                isIntact &= name.size() == 1;
                if (isIntact && readers.contains(name[0]))
                    array(readers.at(name[0]));
                else if (const auto value = texts(); isIntact && value.size() == 1)
                    fields[name[0]] = value[0];
            },
            2);
        return fields;
    }

    bool isIntact = true;

private:
    qint64 next()
    {
        isIntact &= m_element < m_reply.shape.size();
        return isIntact ? m_reply.shape[m_element++] : RedisReply::kNull;
    }

    const RedisReply &m_reply;
    std::size_t m_element = 0;
    qsizetype m_item = 0;
};

using Rows = std::vector<text::Collection::Entry>;

void addRow(Rows &rows, const std::vector<QByteArray> &words)
{
    rows.push_back({text::streamRowOf(words)});
}

/// Redis 6 lacks some fields.
QByteArray fieldOr(const ElementReader::Fields &fields, const char *name, const QByteArray &other)
{
    return fields.contains(name) ? fields.at(name) : other;
}

void readGroup(ElementReader &reader, Rows &consumers, Rows &groups, Rows &pending)
{
    std::vector<ElementReader::Fields> members;
    std::vector<std::vector<QByteArray>> deliveries;
    auto group = reader.map({{"pending", [&] { deliveries.push_back(reader.texts()); }},
                             {"consumers", [&] { members.push_back(reader.map({})); }}});
    const QByteArray name = group["name"];
    addRow(groups,
           {"g", name, {}, group["last-delivered-id"], "0", fieldOr(group, "entries-read", "-1")});
    for (ElementReader::Fields &each : members)
        addRow(consumers, {"c", name, each["name"], "0-0", each["seen-time"],
                           fieldOr(each, "active-time", each["seen-time"])});
    for (const std::vector<QByteArray> &each : deliveries) {
        reader.isIntact &= each.size() == 4;
        if (reader.isIntact)
            addRow(pending, {"p", name, each[1], each[0], each[2], each[3]});
    }
}

} // namespace

/// Redis lists groups, consumers and ids in the order in which they are stored here.
std::optional<QByteArray> streamJsonOf(const RedisReply &info)
{
    ElementReader reader(info);
    Rows rows;
    Rows groups;
    Rows pending;
    Rows entries;
    auto head = reader.map({{"entries", [&] { addRow(entries, reader.texts()); }},
                            {"groups", [&] { readGroup(reader, rows, groups, pending); }}});
    if (!reader.isIntact || head["length"] != QByteArray::number(entries.size()))
        return std::nullopt;
    for (Rows *const part : {&groups, &pending, &entries})
        std::ranges::move(*part, std::back_inserter(rows));
    addRow(rows, {head["last-generated-id"], fieldOr(head, "max-deleted-entry-id", "0-0"),
                  head["length"], fieldOr(head, "entries-added", head["length"])});
    return text::Collection{text::Collection::Kind::Stream, std::move(rows)}.toJson();
}

} // namespace dynakv::cli
