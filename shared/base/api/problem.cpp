// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/problem.h"

#include "shared/base/api/json_reader.h"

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
        return {ErrorCode::Invalid, "problem document: not a JSON object"};
    QJsonObject object = document.object();
    JsonReader reader(object, "problem document");
    Problem problem;
    const qint64 status = reader.integer(kStatus);
    problem.code = reader.optionalText(kCode);
    problem.title = reader.optionalText(kTitle);
    problem.detail = reader.optionalText(kDetail);
    problem.requestId = reader.optionalText(kRequestId);
    if (!reader.ok())
        return reader.error();
    if (status < 100 || status > 599)
        return {ErrorCode::Invalid, "problem document: 'status' is not a valid status"};
    problem.status = static_cast<int>(status);
    problem.extra = object;
    for (const char *name : {kType, kTitle, kStatus, kDetail, kCode, kRequestId})
        problem.extra.remove(QLatin1String(name));
    return problem;
}

} // namespace dynakv::base::api
