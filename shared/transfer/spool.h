// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/transfer/json_objects.h"

#include <QTemporaryFile>

namespace dynakv::transfer {

/// Keeps a copy of a stream in a temporary file, so that the stream can be read a second time.
///
/// Only its owner can read the file. Except on Windows the file has no name, so it also disappears
/// if the process is killed. The spool must outlive the sources that it returns.
class Spool
{
public:
    /// Creates the file in the system's directory for temporary files.
    base::Result<void> open();
    /// Returns a source that reads \a source and appends each piece to the file.
    JsonObjects::Source recording(JsonObjects::Source source);
    /// Returns a source that reads the file from its start. Call it after the recording has ended.
    JsonObjects::Source replay();

private:
    [[nodiscard]] base::Error error() const;

    QTemporaryFile m_file;
};

} // namespace dynakv::transfer
