// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/file_value.h"

#include "shared/base/file_system.h"
#include "shared/base/limits.h"
#include "shared/text/strict_json.h"
#include "shared/text/typed_value.h"

#include <QFileInfo>

namespace dynakv::bulk {

client::Value valueOfFile(const QByteArray &bytes)
{
    const auto json = text::jsonFor(bytes);
    return json && *json != "null" ? client::Value{.bytes = *json} : exactValueOf(bytes);
}

client::Value exactValueOf(const QByteArray &bytes)
{
    const auto json = text::jsonStringFor(bytes);
    return json ? client::Value{.bytes = *json} : client::Value{.bytes = bytes, .isRaw = true};
}

QByteArray fileOfValue(const client::Value &value)
{
    if (value.isRaw)
        return value.bytes;
    return value.bytes.startsWith('"') ? text::fromJsonString(value.bytes).value_or(QByteArray())
                                       : value.bytes + '\n';
}

base::Result<QByteArray> readValueFile(const QString &path)
{
    const auto file = base::realFileSystem().open(QFileInfo(path).absoluteFilePath(),
                                                  base::FileSystem::OpenMode::Read);
    const auto size = file ? (*file)->size() : file.error();
    if (size && *size > base::limits::kValueBytesMax)
        return base::Error{base::ErrorCode::Invalid,
                           path.toUtf8() + " has more than 16 MiB, the largest possible value"};
    return size ? (*file)->readAt(0, *size) : size.error();
}

} // namespace dynakv::bulk
