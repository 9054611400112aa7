// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/write_condition.h"
#include "daemon/rest/http_names.h"
#include "daemon/updates/functions.h"

#include <QByteArray>

#include <optional>

namespace dynakv::rest {

/// One checked line of `POST /v1/batch`: an operation, or the reason why it is refused.
struct BatchLine
{
    enum class Op : quint8 { Put, Get, Delete, Add, Merge, Check };

    Op op = Op::Get;
    QByteArray key = {};   ///< 1 to 1024 bytes. Empty if a refused line has no valid key.
    QByteArray value = {}; ///< The value of a put or a merge: the exact JSON text, or raw bytes.
    QByteArray contentType = {}; ///< The type of raw bytes. Empty for JSON.
    std::optional<qint64> ttlMs = {};
    core::WriteCondition condition = {};
    std::optional<Failure> fault = {};
    std::optional<core::Version> atLeast = {}; ///< The oldest version that a get accepts.
    updates::Addition addition = {};

    [[nodiscard]] bool isUpdate() const
    {
        return op == Op::Add || op == Op::Merge || !condition.isEmpty();
    }
    qint64 expiresAtMs = 0; ///< The expiry of a put without a time to live, in Unix ms. 0: never.
    bool keepsExpiry = false;
};

/// Parses one line, without its line end. A member that is unknown or does not belong to the
/// operation makes the line fail, so that no option is silently ignored.
BatchLine parseBatchLine(QByteArrayView text, qsizetype valueBytesMax);

} // namespace dynakv::rest
