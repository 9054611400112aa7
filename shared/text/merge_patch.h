// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/limits.h"
#include "shared/base/result.h"

#include <QByteArray>

namespace dynakv::text {

/// Applies a JSON merge patch (RFC 7396) to \a target. Both must be valid JSON objects, see
/// findJsonFault().
///
/// Members that the patch does not name keep their text, their order and the space around them.
/// New members come last, indented like the one before. The time grows with the size of both texts.
/// Fails if a text has more than 100,000 members in the levels that the patch reaches, or if the
/// result would have more than \a bytesMax bytes.
base::Result<QByteArray> mergePatch(QByteArrayView target, QByteArrayView patch,
                                    qsizetype bytesMax = base::limits::kValueBytesMax);

} // namespace dynakv::text
