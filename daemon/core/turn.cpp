// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/turn.h"

#include <utility>

namespace dynakv::core {

void Turn::answer(ReplyTo to, WriteOutcome outcome) const
{
    if (to.asker != Asker::Client)
        own->answered(to, {std::move(outcome)}, *this);
    else
        out.push_back(Answered<WriteRequest>{to.request, std::move(outcome)});
}

void Turn::answer(ReplyTo to, std::vector<WriteOutcome> outcomes) const
{
    if (to.asker != Asker::Client)
        own->answered(to, std::move(outcomes), *this);
    else
        out.push_back(Answered<WriteGroup>{to.request, std::move(outcomes)});
}

void Turn::send(LinkId link, Message message) const
{
    out.push_back(Send{link, std::move(message)});
}

void Turn::log(Log::Level level, QByteArray text) const
{
    out.push_back(Log{level, std::move(text)});
}

} // namespace dynakv::core
