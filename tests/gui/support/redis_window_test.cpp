// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/gui/support/redis_window_test.h"

#include "admin-gui/keys/browser_page.h"

#include <QJsonArray>
#include <QJsonDocument>

namespace dynakv::test {

QByteArray RedisWindowTest::redis(const QByteArray &command, int database)
{
    const QByteArray body = client::toRequest({database, {command.split(' ')}}).body;
    const HttpResult result =
        Response(m_cluster->node(1).address(),
                 "POST /v1/redis HTTP/1.1\r\nContent-Type: application/json\r\nContent-Length: " +
                     QByteArray::number(body.size()) + "\r\n",
                 body)
            .finish(60'000);
    const QByteArray replies =
        QJsonDocument(result.object()[u"replies"].toArray()).toJson(QJsonDocument::Compact);
    return result.status == 200 ? replies.sliced(1).chopped(1) : result.body;
}

void RedisWindowTest::showKey(const QByteArray &key)
{
    if (!m_driver->window().session().isOpen())
        connectWindow();
    m_driver->window().findChild<admin::BrowserPage *>()->showKey(key);
}

QString RedisWindowTest::cells(const char *view)
{
    if (m_driver->window().findChild<QAbstractItemView *>(QLatin1String(view)) == nullptr)
        return {};
    const QAbstractItemModel &model = *m_driver->find<QAbstractItemView>(view).model();
    QStringList rows;
    for (int row = 0; row < std::min(model.rowCount(), 100); ++row) {
        QStringList texts;
        for (int column = 0; column < model.columnCount(); ++column)
            texts += model.index(row, column).data().toString();
        rows += texts.join(u'|');
    }
    return rows.join(u'\n');
}

} // namespace dynakv::test
