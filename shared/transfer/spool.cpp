// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/spool.h"

namespace dynakv::transfer {

base::Result<void> Spool::open()
{
    if (!m_file.open())
        return error();
    // Windows cannot remove an open file. There the destructor removes it.
    m_file.setAutoRemove(!QFile::remove(m_file.fileName()));
    return {};
}

JsonObjects::Source Spool::recording(JsonObjects::Source source)
{
    return [this, source = std::move(source)](qint64 bytesMax) -> base::Result<QByteArray> {
        auto piece = source(bytesMax);
        if (piece && (m_file.write(*piece) != piece->size() || !m_file.flush()))
            return error();
        return piece;
    };
}

JsonObjects::Source Spool::replay()
{
    return [this, offset = qint64{0}](qint64 bytesMax) mutable -> base::Result<QByteArray> {
        const QByteArray piece = m_file.seek(offset) ? m_file.read(bytesMax) : QByteArray();
        if (m_file.error() != QFileDevice::NoError)
            return error();
        offset += piece.size();
        return piece;
    };
}

base::Error Spool::error() const
{
    return {base::ErrorCode::Io, "cannot keep a temporary copy (TMPDIR names its directory): " +
                                     m_file.errorString().toUtf8()};
}

} // namespace dynakv::transfer
