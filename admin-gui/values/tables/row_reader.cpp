// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/row_reader.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/values/editing/key_document.h"
#include "admin-gui/values/tables/collection_table.h"
#include "admin-gui/values/tables/stream_groups.h"
#include "admin-gui/widgets/display_text.h"

namespace dynakv::admin {
namespace {

constexpr int kWindowRows = 300;

} // namespace

RowReader::RowReader(KeyDocument &document, CollectionTable &table, QObject *parent)
    : QObject(parent)
    , m_document(document)
    , m_table(table)
{
    m_timer.setSingleShot(true);
    m_timer.callOnTimeout(this, &RowReader::read);
    connect(&table, &CollectionTable::rowsWanted, this, &RowReader::want);
    connect(&table.groups(), &StreamGroups::groupChosen, this, &RowReader::readGroups);
    connect(&document, &KeyDocument::stateChanged, this, [this] {
        if (!m_document.isOpen() || m_document.state() == KeyDocument::State::Loading)
            delete m_request;
    });
}

void RowReader::want(bool isOutdated)
{
    const bool holdsRows = m_table.isPaused() || !m_table.filter().isEmpty();
    (isOutdated && holdsRows ? m_wantsLength : m_wantsRows) = true;
    m_timer.start(0);
}

void RowReader::read()
{
    if (m_request || !m_table.isPaged() || !m_document.isOpen() || !(m_wantsRows || m_wantsLength))
        return;
    m_wantsLength = false;
    readGroups();
    if (!std::exchange(m_wantsRows, false))
        return send(client::rowsRequest(m_document.key(), 0, 0),
                    [this](const client::Rows &rows) { m_table.showLength(rows.count); });
    if (!m_table.filter().isEmpty())
        return search(m_table.filter(), {.next = 0});
    const auto [first, last] = m_table.ranksInSight();
    const qint64 from = std::max<qint64>(first - m_margin, 0);
    send(client::rowsRequest(m_document.key(), from, kWindowRows),
         [this, from, last](const client::Rows &rows) {
             // Of large rows, a response has only a few. Then those in sight come first.
             const bool isShort = rows.next && *rows.next <= last;
             m_wantsRows |= (isShort && m_margin > 0) || (from > 0 && from >= rows.count);
             m_margin = isShort ? 0 : std::ssize(rows.indexes) / 3;
             m_table.showRows(rows, false);
             Q_EMIT loaded();
         });
}

void RowReader::search(const QString &text, const client::Rows &soFar)
{
    constexpr qsizetype kMatchesMax = 2000;
    send(client::rowsRequest(m_document.key(), soFar.next.value_or(0), kWindowRows, text.toUtf8(),
                             soFar.mark),
         [this, text, soFar](client::Rows rows) {
             if (m_wantsRows)
                 return;
             auto &entries = rows.rows.entries;
             entries.insert(entries.begin(), soFar.rows.entries.begin(), soFar.rows.entries.end());
             rows.indexes.insert(rows.indexes.begin(), soFar.indexes.begin(), soFar.indexes.end());
             m_table.showRows(rows, true);
             if (rows.next && std::ssize(entries) < kMatchesMax)
                 search(text, rows);
         });
}

void RowReader::send(const client::Request &request, std::function<void(const client::Rows &)> take)
{
    client::RestClient *const client = m_document.session().client();
    if (client == nullptr)
        return;
    m_request = new QObject(this);
    const client::Callback<client::Rows> done = [this, take = std::move(take)](const auto &answer) {
        std::exchange(m_request, nullptr)->deleteLater();
        m_timer.start(answer.value ? 0 : 1000);
        if (!m_table.isPaged() || answer.hasStatus(404))
            return;
        if (!answer.value) {
            m_wantsRows = true;
            Q_EMIT failed(
                tr("The rows could not be read. %1").arg(displaySentence(answer.failure.message)));
        } else if (answer.value->rows.kind == m_table.collection()->kind) {
            take(*answer.value);
        }
    };
    client->send(request, client::readRows, m_request, done);
}

void RowReader::readGroups()
{
    const QByteArray key = m_document.key();
    const Place place = Place::of(key);
    if (!m_document.session().client() || !place.isDatabase() || !m_table.isPaged() ||
        m_table.collection()->kind != text::Collection::Kind::Stream)
        return;
    client::runRedis(
        *m_document.session().client(),
        {place.database().value_or(0), m_table.groups().commandsFor(place.nameOf(key)), {}, true},
        this, [this, key](const client::Result<client::RedisReplies> &answer) {
            if (answer.value && key == m_document.key() && m_table.isPaged())
                m_table.groups().showReplies(*answer.value);
        });
}

} // namespace dynakv::admin
