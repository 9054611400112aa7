// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/settings_file.h"

namespace dynakv::bulk {

/// Replaces `$$`, `${NAME}` and forms such as `${NAME:-default}` in the values of one `.env` file,
/// as Docker Compose does in an empty environment.
///
/// Where Compose would drop a part of the value, this fails instead: for `${NAME}` that is not set,
/// and for every `$NAME`, which is more often a piece of a password. No error quotes the value.
class EnvReferences
{
public:
    /// \a earlier has the lines that were read so far, and must outlive this object.
    explicit EnvReferences(const Assignments &earlier)
        : m_earlier(earlier)
    {
    }

    base::Result<QString> expand(QStringView value) { return expand(value, 0); }

private:
    base::Result<QString> expand(QStringView value, int depth);
    /// Returns the text for \a reference, which is what stands between `${` and `}`.
    base::Result<QString> resolve(QStringView reference, int depth);

    const Assignments &m_earlier;
    qsizetype m_repeated = 0; ///< The characters that references have copied in the whole file.
};

} // namespace dynakv::bulk
