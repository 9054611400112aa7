// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/endpoint.h"
#include "tests/support/rest_probe.h"

#include <QByteArray>
#include <QProcess>
#include <QString>

namespace dynakv::test {

/// An answer that came through the proxy, and the differences that Prism found.
struct Validated
{
    HttpResult answer = {};
    QList<QByteArray> requestFaults = {}; ///< Differences between the request and the document.
    QList<QByteArray> answerFaults = {};  ///< Differences between the answer and the document.
};

/// Runs `prism proxy` in front of one node. Prism compares requests and answers with the API
/// document and lists the differences in a header of the answer. The destructor kills the process.
class PrismProxy
{
public:
    enum class OnFault : quint8 {
        Pass, ///< Prism forwards a wrong request, and the node must refuse it.
        Stop, ///< Prism answers with its own error if anything differs (`--errors`).
    };

    PrismProxy(base::Endpoint node, QString document, QString directory,
               OnFault onFault = OnFault::Pass);
    ~PrismProxy();
    Q_DISABLE_COPY_MOVE(PrismProxy)

    /// Starts the program in DYNAKV_PRISM. Returns true when it accepts connections.
    bool start();
    /// Sends a request through the proxy. \a fields are header lines, each with its CRLF. Adds
    /// Content-Length if there is a \a body.
    [[nodiscard]] Validated ask(const QByteArray &method, const QByteArray &target,
                                const QByteArray &fields = {}, const QByteArray &body = {}) const;
    [[nodiscard]] QByteArray log() const;

private:
    base::Endpoint m_node;
    base::Endpoint m_address;
    QString m_document;
    QString m_logPath;
    OnFault m_onFault;
    QProcess m_process;
};

} // namespace dynakv::test
