// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/restore_state.h"

#include "shared/client/result_reader.h"
#include "shared/text/member_reader.h"

namespace dynakv::client {

Request restoreStateRequest(const QByteArray &prefix)
{
    Request request{.target = "/v1/restored"};
    addParameter(request.target, "prefix", prefix);
    return request;
}

base::Result<bool> readIsRestored(const Response &response)
{
    text::MemberReader fields(response.body, "state of the restore");
    return fields.result(fields.optionalFlag("restored"));
}

} // namespace dynakv::client
