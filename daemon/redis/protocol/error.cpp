// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/protocol/error.h"

#include "daemon/redis/protocol/command_reader.h"
#include "daemon/redis/protocol/unsupported_commands.h"

#include <algorithm>
#include <utility>

namespace dynakv::redis {

QByteArray Error::message() const
{
    if (outcome == Outcome::Unknown)
        return "ERR outcome unknown: " + text;
    return outcome == Outcome::Unchanged ? text + "; nothing was changed" : text;
}

/// Equal errors of a reply share a note, because a script or a transaction can have millions.
void ErrorNotes::add(ErrorNote added)
{
    if (added.kind == Error::Kind::Plain)
        return;
    added.reply = reply;
    for (auto note = m_notes.rbegin(); note != m_notes.rend() && note->reply == reply; ++note) {
        if (note->kind == added.kind && note->missing == added.missing &&
            note->isOfCall == added.isOfCall) {
            ++note->count;
            return;
        }
    }
    m_notes.push_back(std::move(added));
}

void ErrorNotes::replaceReplies()
{
    std::erase_if(m_notes, [](const ErrorNote &note) { return !note.isOfCall; });
    for (ErrorNote &note : m_notes)
        note.reply = 0;
    reply = 0;
}

std::vector<ErrorNote> ErrorNotes::of(std::size_t index) const
{
    std::vector<ErrorNote> notes;
    std::ranges::copy_if(m_notes, std::back_inserter(notes),
                         [index](const ErrorNote &note) { return note.reply == index; });
    return notes;
}

QByteArray ErrorNotes::toBytes() const
{
    QByteArray bytes;
    for (const ErrorNote &note : m_notes) {
        appendCommand(bytes, {QByteArray::number(std::to_underlying(note.kind)),
                              QByteArray::number(note.reply), QByteArray::number(note.count),
                              note.isOfCall ? "1" : "0", note.missing});
    }
    return bytes;
}

ErrorNotes ErrorNotes::fromBytes(const QByteArray &bytes)
{
    ErrorNotes notes;
    if (bytes.isEmpty())
        return notes;
    for (CommandReader reader(bytes); auto words = reader.next();) {
        words->resize(5);
        const auto kind = static_cast<Error::Kind>(std::min(words->at(0).toUInt(), 255U));
        notes.m_notes.push_back({kind, false, unsupportedName(words->at(4).replace(' ', '|')),
                                 words->at(1).toUInt(), words->at(3) == "1",
                                 words->at(2).toUInt()});
    }
    return notes;
}

} // namespace dynakv::redis
