// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QStringList>

#include <vector>

namespace dynakv::test {

/// One curl call and its expected result according to docs/rest-api.md.
struct CurlCase
{
    QByteArray name = {};
    QByteArray method = {};
    /// `/key/there` has the value 1, `/key/absent` does not exist.
    QByteArray target = {};
    /// Arguments without the method and the URL. "{version}" is replaced by the stored version.
    QStringList arguments = {};
    int status = 0;
    /// The body of a GET of the key afterwards; empty if it must return 404.
    QByteArray after = {};
    /// A text that the response body must contain.
    QByteArray body = {};
    /// The standard input of curl.
    QByteArray input = {};
};

/// Every method with every condition, for an existing and a missing key.
std::vector<CurlCase> conditionCases();
/// The different ways in which curl sends a body, with and without a condition.
std::vector<CurlCase> uploadCases();
/// The different ways to read a value.
std::vector<CurlCase> readCases();
/// Requests that are always refused.
std::vector<CurlCase> refusalCases();

} // namespace dynakv::test
