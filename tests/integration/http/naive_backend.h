// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayList>
#include <QTcpServer>

#include <map>

namespace dynakv::test {

/// A key-value server with typical HTTP parsing errors. It shows that verdict() detects request
/// smuggling.
class NaiveBackend final : public QTcpServer
{
    Q_OBJECT
public:
    enum class Fault : quint8 {
        ExpectsNoBodyOfGet, ///< Takes the body of a GET for the next request.
        TrimsFieldNames,    ///< Accepts `Transfer-Encoding : chunked` and ignores Content-Length.
    };

    explicit NaiveBackend(Fault fault);

    /// Returns the methods and paths of all executed requests, in order.
    [[nodiscard]] QByteArrayList executed() const { return m_executed; }

private:
    void accept();
    void serve(QTcpSocket &socket, QByteArray &received);
    /// Returns the position after the first request in \a received, or -1 if it is incomplete.
    [[nodiscard]] qsizetype bodyEnd(const QByteArray &head, const QByteArray &received) const;
    QByteArray execute(const QByteArray &head, const QByteArray &body);

    Fault m_fault;
    std::map<QByteArray, QByteArray> m_values = {};
    QByteArrayList m_executed = {};
};

} // namespace dynakv::test
