// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <rapidjson/error/error.h>

namespace dynakv::text {

/// Explains an error of RapidJSON at the byte \a offset of \a text, as a clause in plain words.
QByteArray explain(rapidjson::ParseErrorCode error, QByteArrayView text, qsizetype offset);

} // namespace dynakv::text
