// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/shared_options.h"

#include "shared/client/result_reader.h"

#include <QJsonArray>

namespace dynakv::client {

Request sharedOptionsRequest()
{
    return {.target = "/v1/stats", .isOneRound = true};
}

base::Result<QByteArrayList> readSharedOptions(const Response &response)
{
    const QJsonValue options = objectOf(response).value(u"options");
    QByteArrayList arguments;
    for (const auto &each : options.toArray())
        arguments += each.toString().toUtf8();
    return arguments;
}

} // namespace dynakv::client
