// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/page_reader.h"

#include "shared/client/api.h"
#include "shared/client/rest_client.h"

#include <QTimer>

#include <utility>

namespace dynakv::client {
namespace {

/// Returns the cursor in a \a link such as `</v1/keys?limit=9&after=CURSOR>; rel="next"`, or
/// nothing.
QByteArray cursorOfLink(const QByteArray &link)
{
    constexpr QByteArrayView kName("&after=");
    const qsizetype at = link.indexOf(kName);
    const QByteArray rest = at < 0 ? QByteArray() : link.sliced(at + kName.size());
    return rest.left(rest.indexOf('>'));
}

} // namespace

struct PageReader::Page
{
    QByteArray target = {};
    std::optional<Response> response = {};
    Done waiting = {};
};

std::shared_ptr<PageReader::Page> PageReader::ask(const ListQuery &query)
{
    Request request = listRequest(query);
    auto page = std::make_shared<Page>(Page{request.target});
    m_client.ask(std::move(request), this, [page](const Response &response) {
        if (page->waiting)
            page->waiting(response);
        else
            page->response = response;
    });
    return page;
}

void PageReader::read(const ListQuery &query, Done done, bool isLast)
{
    std::shared_ptr<Page> page = std::exchange(m_ahead, {});
    if (!page || page->target != listRequest(query).target)
        page = ask(query);
    page->waiting = [this, query, isLast, done = std::move(done)](const Response &response) {
        ListQuery next = query;
        next.after = cursorOfLink(response.link);
        if (!isLast && response.status == 200 && !next.after.isEmpty())
            m_ahead = ask(next);
        done(response);
    };
    if (page->response)
        QTimer::singleShot(0, this, [page] { page->waiting(*page->response); });
}

} // namespace dynakv::client
