// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/http_message.h"
#include "daemon/http/problem_reply.h"

/// The names of the HTTP server that nearly every handler uses.
namespace dynakv::rest {

using http::Failure;
using http::HttpReply;
using http::HttpRequest;
using http::JsonMembers;
using http::jsonReply;
using http::JsonWriter;
using http::Method;
using http::problemReply;
using http::unavailableReply;

} // namespace dynakv::rest
