// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/sample_data.h"

#include "admin-gui/connection/place.h"
#include "shared/client/api.h"
#include "shared/client/redis_request.h"
#include "shared/text/collection.h"

#include <QDateTime>
#include <QRandomGenerator>

#include <array>

namespace dynakv::admin {
namespace {

constexpr int kProducts = 1200;
constexpr int kOrders = 1800;
constexpr int kMails = 120;
constexpr int kSessions = 150;
constexpr int kSessionSeconds = 1800;
constexpr std::array kNames{"ada", "grace", "linus", "edsger", "barbara", "alan", "radia"};
constexpr std::array kGoods{"Notebook", "Tea", "Lamp", "Mug", "Backpack", "Poster", "Pen", "Chair"};

/// Keys that come several times get a history.
constexpr char kFirstLines[] =
    R"({"op":"put","key":"config/app.yaml","value":"# Edit me, and press Ctrl+S.\nname: shop\n)"
    R"(workers: 2\ndatabase:\n  host: db.example.org\n  tls: false\n"}
{"op":"put","key":"config/app.yaml","value":"# Edit me, and press Ctrl+S.\nname: shop\n)"
    R"(workers: 4\ndatabase:\n  host: db.example.org\n  tls: true\n"}
{"op":"put","key":"config/limits","value":{"uploads_per_day":50,"max_file_mib":25}}
{"op":"put","key":"config/limits","value":{"uploads_per_day":100,"max_file_mib":25}}
{"op":"put","key":"config/regions","value":["eu-west","us-east"]}
{"op":"put","key":"counters/visits","value":1042}
{"op":"put","key":"flags/dark-mode","value":false}
{"op":"put","key":"flags/dark-mode","value":true}
{"op":"put","key":"flags/new-checkout","value":false}
{"op":"put","key":"flags/summer-sale","value":true}
{"op":"delete","key":"flags/summer-sale"}
{"op":"put","key":"greeting","value":"Hello from DynaKV"}
{"op":"put","key":"users/ada","value":{"name":"Ada Lovelace","born":1815,"roles":["admin"]}}
{"op":"put","key":"users/grace","value":{"name":"Grace Hopper","born":1906,"roles":[]}}
)";

template <std::size_t size>
QByteArray wordFor(const std::array<const char *, size> &words, int number)
{
    return words[std::size_t(number) % size];
}

QByteArray productKey(int number)
{
    return "products/" + QByteArray::number(1000 + number);
}

QByteArray sessionKey(int number)
{
    return "sessions/" + QByteArray::number(0x10000 + number * 40'503 % 0xF0000, 16);
}

client::Value sessionOf(int number, int items)
{
    return {.bytes = R"({"user":")" + wordFor(kNames, number) + R"(","items_in_cart":)" +
                     QByteArray::number(items) + '}',
            .ttlSeconds = kSessionSeconds};
}

QByteArray mailOf(int number)
{
    return R"({"to":")" + wordFor(kNames, number) + R"(@example.org","order":)" +
           QByteArray::number(20'000 + number) + '}';
}

/// The shop adds mails in waves. A worker takes them, logs them in a stream, and tells a channel.
/// Now and then a mail fails.
client::Request queueStep(int mail)
{
    constexpr qint64 kWaveMs = 60'000;
    constexpr char kAdd[] =
        "if redis.call('LLEN', KEYS[1]) < 500 then redis.call('RPUSH', KEYS[1], ARGV[1]) end";
    constexpr char kWork[] = R"(
        if redis.call('LLEN', KEYS[1]) < 2 then return end
        local mail = redis.call('LPOP', KEYS[1])
        if ARGV[1] == 'fails' and redis.call('LLEN', KEYS[2]) < 20 then
            return redis.call('RPUSH', KEYS[2], mail)
        end
        local sent = cjson.decode(mail)
        redis.pcall('XGROUP', 'CREATE', KEYS[3], 'billing', '0', 'MKSTREAM')
        redis.call('XADD', KEYS[3], 'MAXLEN', 200, '*', 'to', sent.to, 'order', sent.order)
        if sent.order % 2 == 0 then
            local read = redis.call('XREADGROUP', 'GROUP', 'billing', 'worker-1', 'COUNT', 3,
                                    'STREAMS', KEYS[3], '>')
            for _, entry in ipairs(read and read[1][2] or {}) do
                redis.call('XACK', KEYS[3], 'billing', entry[1])
            end
        end
        redis.call('PUBLISH', 'mail.sent', mail))";
    const bool isRush = QDateTime::currentMSecsSinceEpoch() % kWaveMs < kWaveMs / 3;
    if (mail % 10 < (isRush ? 9 : 3))
        return client::toRequest({0, {{"EVAL", kAdd, "1", "queue:mail", mailOf(mail / 10)}}});
    return client::toRequest({0,
                              {{"EVAL", kWork, "3", "queue:mail", "queue:failed", "log:mail",
                                mail % 23 == 0 ? "fails" : "works"}}});
}

/// Returns the hashes, sets, sorted sets and lists of the shop, with their names.
std::vector<std::pair<QByteArray, text::Collection>> sampleCollections()
{
    using enum text::Collection::Kind;
    std::vector<std::pair<QByteArray, text::Collection>> all{
        {"tags:office", {Set, {{"Chair"}, {"Lamp"}, {"Notebook"}, {"Pen"}}}},
        {"tags:kitchen", {Set, {{"Mug"}, {"Tea"}}}},
        {"recent:searches", {List, {{"tea"}, {"desk lamp"}, {"tea"}, {"green mug"}}}}};
    text::Collection points{SortedSet};
    for (int i = 0; i < std::ssize(kNames); ++i) {
        const QByteArray name = wordFor(kNames, i);
        points.entries.push_back({name, {}, 120.0 + i * 370 % 900});
        all.push_back(
            {"user:" + name,
             {Hash,
              {{"email", name + "@example.org"},
               {"logins", QByteArray::number(3 + i * 17 % 40)},
               {"plan", i % 3 == 0 ? "pro" : "free"},
               {"settings", R"({"theme":"dark","newsletter":false,"languages":["en"]})"}}}});
    }
    text::Collection sales{SortedSet};
    for (int i = 0; i < kProducts; ++i)
        sales.entries.push_back({productKey(i), {}, double(i * 7919 % 1500)});
    text::Collection mails{List};
    for (int i = 0; i < kMails; ++i)
        mails.entries.push_back({mailOf(i)});
    all.insert(all.end(),
               {{"ranking:points", points}, {"ranking:sales", sales}, {"queue:mail", mails}});
    return all;
}

} // namespace

QByteArray sampleLines()
{
    QByteArray lines = kFirstLines;
    const auto add = [&lines](const QByteArray &key, const client::Value &value) {
        lines += client::batchLine(key, value, false).value_or("");
    };
    for (int i = 0; i < kProducts; ++i)
        add(productKey(i), {R"({"name":")" + wordFor(kGoods, i) + R"(","price":)" +
                            QByteArray::number(4 + i * 37 % 90) + R"(.5,"in_stock":)" +
                            QByteArray::number(i * 13 % 200) + '}'});
    for (int i = 0; i < kOrders; ++i)
        add("orders/" + QByteArray::number(20'000 + i),
            {R"({"user":")" + wordFor(kNames, i) + R"(","product":)" +
             QByteArray::number(1000 + i * 7 % kProducts) + R"(,"paid":)" +
             (i % 9 == 0 ? "false}" : "true}")});
    for (int i = 0; i < kSessions; ++i)
        add(sessionKey(i), sessionOf(i, i % 4));
    for (auto &[name, collection] : sampleCollections()) {
        collection.sort();
        add(Place::ofDatabase(0).keyOf(name),
            {collection.toJson(), true, contentTypeOf(collection.kind)});
    }
    return lines;
}

client::Request randomSampleRequest()
{
    const auto below = [](int end) { return QRandomGenerator::global()->bounded(end); };
    const int percent = below(100);
    if (percent < 30)
        return client::getRequest(percent < 20 ? "flags/new-checkout" : "flags/dark-mode");
    if (percent < 42)
        return client::getRequest("config/app.yaml");
    if (percent < 50)
        return queueStep(below(10 * kOrders));
    if (percent < 90) // A few products are popular.
        return client::getRequest(productKey(below(percent < 65 ? 3 : kProducts)));
    if (percent < 97)
        return {client::Method::Post, client::keyTarget("counters/visits") + "?add=1"};
    const int session = below(kSessions);
    return client::putRequest(sessionKey(session), sessionOf(session, below(6)));
}

} // namespace dynakv::admin
