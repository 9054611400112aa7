// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/rest_client.h"

#include <functional>

/// Reads and writes the collections that are larger than a value may be.
namespace dynakv::client {

struct Part
{
    QByteArray json = {};
    qint64 next = 0; ///< Where the next part begins. 0: this is the last one.
};

/// Reads the collection of \a row from \a snapshot, or as it is now if that is empty. It fails if
/// the collection has changed since it was listed. \a take gets each part, and returns whether to
/// go on, or gets the failure. It is not called after \a context is deleted.
void readParts(RestClient &client, const base::api::KeyEntry &row, const QByteArray &snapshot,
               QObject *context, const std::function<bool(const Result<Part> &)> &take,
               qint64 from = 0);

/// Sends the collection that \a put would store, one part after the other. The key gets it with the
/// last one, which has the conditions of \a put.
void writeParts(RestClient &client, const QByteArray &key, Request put, QObject *context,
                const Callback<Receipt> &done);

} // namespace dynakv::client
