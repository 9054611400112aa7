// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/amount_text.h"

#include <QLocale>

namespace dynakv::base::api {

QByteArray countText(qint64 count, QByteArrayView noun)
{
    return QByteArray::number(count) + ' ' + noun.toByteArray() + (count == 1 ? "" : "s");
}

QByteArray sizeText(qint64 bytes)
{
    return bytes < 1024 ? countText(bytes, "byte")
                        : QLocale::c().formattedDataSize(bytes, 1).toUtf8();
}

} // namespace dynakv::base::api
