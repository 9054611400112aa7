// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/request.h"

#include <QObject>

#include <memory>

namespace dynakv::client {

class RestClient;

/// Reads all pages of a listing, one after the other. It asks for the page that the `Link` header
/// names before it passes on a response. So the node makes that page while the caller reads its
/// own.
///
/// Thread: that of the client, which must outlive it.
class PageReader final : public QObject
{
public:
    using Done = std::function<void(const Response &)>;

    explicit PageReader(RestClient &client)
        : m_client(client)
    {
    }

    /// Passes the response for \a query to \a done, after this call has returned. Call it again
    /// only after that. Unless \a isLast, the next call is expected to differ only in `after`.
    void read(const ListQuery &query, Done done, bool isLast = false);

private:
    struct Page;

    [[nodiscard]] std::shared_ptr<Page> ask(const ListQuery &query);

    RestClient &m_client;
    std::shared_ptr<Page> m_ahead;
};

} // namespace dynakv::client
