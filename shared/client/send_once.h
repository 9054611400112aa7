// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

class QNetworkReply;
class QNetworkRequest;
class QObject;

namespace dynakv::client {

/// Sends \a request over a connection of its own, and never a second time.
///
/// If a connection breaks before the head of the answer is complete, QNetworkAccessManager sends
/// the request again. No option prevents that, and a write can then replace a newer one.
///
/// The reply emits requestSent() as soon as the node may have got the request. It has the answer
/// only when it has finished. An answer of more than 1 MiB ends with ProtocolFailure.
QNetworkReply *sendOnce(const QNetworkRequest &request, const QByteArray &method,
                        const QByteArray &body, QObject *parent);

} // namespace dynakv::client
