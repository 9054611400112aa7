// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/transfer/import_source.h"
#include "shared/transfer/spool.h"

namespace dynakv::cli {

/// The bytes of an import: a file, or standard input. A file can be read many times. Standard input
/// is a stream that can be read once, unless it is copied to a temporary file on the way.
///
/// The input must outlive the sources that it opens.
class ImportInput
{
public:
    /// \a file is `-` for standard input.
    ImportInput(QString file, transfer::ImportFormat format);

    [[nodiscard]] bool isStandardInput() const { return m_file == QLatin1String("-"); }
    /// Whether open() works only once.
    [[nodiscard]] bool isStream() const { return isStandardInput() && !m_keepsCopy; }
    [[nodiscard]] QByteArray name() const;

    /// Lets standard input be opened again after it was read to its end. Call it before open().
    void keepCopy() { m_keepsCopy = true; }
    /// Whether only the end of a stream says if it is complete. What this reads stays for open().
    bool isJudgedByEnd();
    base::Result<std::unique_ptr<transfer::ImportSource>> open();

private:
    const QString m_file;
    const transfer::ImportFormat m_format;
    transfer::JsonObjects::Source m_rest; ///< What is left of standard input.
    bool m_keepsCopy = false;
    std::optional<transfer::Spool> m_copy;
};

} // namespace dynakv::cli
