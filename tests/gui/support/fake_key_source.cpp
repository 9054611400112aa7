// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/gui/support/fake_key_source.h"

namespace dynakv::test {

using base::api::KeyPage;

void FakeKeySource::fetchKeys(const client::ListQuery &query, QObject *,
                              client::Callback<KeyPage> done)
{
    ++m_requests;
    m_waiting.push_back({query, std::move(done)});
}

void FakeKeySource::fill(int count)
{
    for (int i = 0; i < count; ++i)
        put("key:" + QByteArray::number(i).rightJustified(8, '0'));
}

bool FakeKeySource::answerOne(std::size_t which)
{
    if (which >= m_waiting.size())
        return false;
    const Request request = m_waiting[which];
    m_waiting.erase(m_waiting.begin() + static_cast<std::ptrdiff_t>(which));
    client::Result<KeyPage> answer;
    if (m_fails)
        answer.failure.message = "no node answers";
    else
        answer.value = page(request.query);
    request.done(answer);
    return true;
}

void FakeKeySource::answerAll()
{
    while (answerOne()) {
    }
}

QByteArrayList FakeKeySource::keys() const
{
    QByteArrayList all;
    for (const auto &entry : m_table)
        all.append(entry.first);
    return all;
}

KeyPage FakeKeySource::page(const client::ListQuery &query) const
{
    if (m_generated.count > 0)
        return listKeys(m_generated, query);
    const QByteArrayList all = keys();
    KeyPage result =
        listKeys({all.size(), [&all](qint64 number) { return all.at(number); }}, query);
    for (base::api::KeyEntry &entry : result.keys)
        entry.version = m_table.at(entry.key);
    return result;
}

} // namespace dynakv::test
