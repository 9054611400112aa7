// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

namespace dynakv::base::api {

/// Returns a number with its noun: `1 key`, `2 keys`. \a noun is the singular.
QByteArray countText(qint64 count, QByteArrayView noun);
/// Returns a size such as `1 byte` or `2.0 KiB`.
QByteArray sizeText(qint64 bytes);

} // namespace dynakv::base::api
