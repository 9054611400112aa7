// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/problem.h"

#include <QJsonDocument>

namespace dynakv::base::api {
namespace {

constexpr const char *kType = "type";
constexpr const char *kTitle = "title";
constexpr const char *kStatus = "status";
constexpr const char *kDetail = "detail";
constexpr const char *kCode = "code";
constexpr const char *kRequestId = "request_id";

} // namespace

Result<Problem> problemFromJson(const QByteArray &body)
{
    const QJsonDocument document = QJsonDocument::fromJson(body);
    if (!document.isObject())
        return Error{ErrorCode::Invalid, "problem document: not a JSON object"};
    const QJsonObject object = document.object();
    Problem problem;
    const qint64 status = object[QLatin1String(kStatus)].toInteger();
    for (const auto &[name, text] :
         {std::pair(kCode, &problem.code), std::pair(kTitle, &problem.title),
          std::pair(kDetail, &problem.detail), std::pair(kRequestId, &problem.requestId)}) {
        const QJsonValue value = object.value(QLatin1String(name));
        if (!value.isString() && !value.isUndefined() && !value.isNull())
            return Error{ErrorCode::Invalid,
                         "problem document: '" + QByteArray(name) + "' is not a string"};
        *text = value.toString().toUtf8();
    }
    if (status < 100 || status > 599)
        return Error{ErrorCode::Invalid, "problem document: 'status' is not a valid status"};
    problem.status = static_cast<int>(status);
    problem.extra = object;
    for (const char *name : {kType, kTitle, kStatus, kDetail, kCode, kRequestId})
        problem.extra.remove(QLatin1String(name));
    return problem;
}

} // namespace dynakv::base::api
