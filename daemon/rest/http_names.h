// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/http_message.h"
#include "daemon/http/problem_response.h"

/// The names of the HTTP server that nearly every handler uses.
namespace dynakv::rest {

using http::Failure;
using http::HttpRequest;
using http::HttpResponse;
using http::JsonMembers;
using http::jsonResponse;
using http::JsonWriter;
using http::Method;
using http::problemResponse;
using http::unavailableResponse;

} // namespace dynakv::rest
