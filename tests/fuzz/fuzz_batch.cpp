// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes `POST /v1/batch`. Accepted lines must respect all limits, and a GET must be able to return
// their values. Each line must get exactly one line of the answer, in the same order.
#include "daemon/rest/keys/batch.h"
#include "daemon/rest/keys/batch_line.h"
#include "shared/base/api/json_writer.h"
#include "shared/base/limits.h"
#include "shared/text/strict_json.h"
#include "tests/fuzz/require.h"

#include <QByteArrayList>

#include <cstdint>
#include <map>

namespace {

using namespace dynakv;
using rest::BatchLine;

constexpr qsizetype kValueBytesMax = 256;
constexpr qsizetype kLinesMax = 24; ///< More lines would only make the fuzzer slower.

void checkLine(const BatchLine &line)
{
    if (line.fault) {
        require(line.fault->status >= 400 && !line.fault->code.isEmpty() &&
                !line.fault->detail.isEmpty());
        return;
    }
    require(!line.key.isEmpty() && line.key.size() <= base::limits::kKeyBytesMax);
    const QByteArray named =
        base::api::toJsonObject([&line](auto &json) { json.bytes("key", line.key); });
    require(text::parseJsonObject(named).has_value());
    const bool isPut = line.op == BatchLine::Op::Put;
    const bool isMerge = line.op == BatchLine::Op::Merge;
    require(isPut || isMerge || line.value.isEmpty());
    require(isPut || isMerge || line.op == BatchLine::Op::Add || !line.ttlMs);
    require(line.value.size() <= kValueBytesMax);
    require(!(isPut || isMerge) || !line.contentType.isEmpty() ||
            text::parsePutBody("{\"value\":" + line.value + '}').has_value());
}

/// Returns an outcome for a write. It depends on \a seed.
core::WriteOutcome outcomeOf(const core::WriteRequest &write, std::size_t seed)
{
    constexpr int kinds = static_cast<int>(core::WriteOutcome::Status::Overloaded) + 1;
    core::WriteOutcome outcome;
    outcome.status = static_cast<core::WriteOutcome::Status>(
        (static_cast<std::size_t>(write.key[0]) + seed) % kinds);
    outcome.version = {seed + 1, 1};
    outcome.existed = seed % 2 == 0;
    outcome.detail = "why \"it\" failed\n";
    if (outcome.status == core::WriteOutcome::Status::Rejected)
        outcome.reply = "overflow";
    else if (!write.function.isEmpty())
        outcome.reply = "1";
    return outcome;
}

void checkAnswer(const QByteArray &json, const BatchLine &line)
{
    const auto members = text::parseJsonObject(json);
    require(members.has_value());
    QByteArray answeredKey;
    bool hasStatus = false;
    bool hasError = false;
    for (const text::JsonMember &member : *members) {
        if (member.name == "key")
            answeredKey = text::fromJsonString(member.text).value_or(QByteArray());
        else if (member.name == "key_b64")
            answeredKey =
                QByteArray::fromBase64(text::fromJsonString(member.text).value_or(QByteArray()));
        hasStatus = hasStatus || member.name == "status";
        hasError = hasError || member.name == "error";
    }
    require(hasStatus && answeredKey == line.key && (hasError || !line.fault));
}

void checkBatch(const QByteArray &body)
{
    std::vector<BatchLine> lines;
    rest::Batch batch;
    std::map<QByteArray, bool> isUpdated;
    std::size_t writeCount = 0;
    for (const QByteArray &text : body.split('\n').mid(0, kLinesMax)) {
        const BatchLine &line = lines.emplace_back(rest::parseBatchLine(text, kValueBytesMax));
        checkLine(line);
        batch.add(line);
        if (line.fault || line.op == BatchLine::Op::Get)
            continue;
        ++writeCount;
        isUpdated[line.key] |= line.isUpdate();
    }
    batch.readAll(
        [](const QByteArray &key) {
            core::ReadOutcome outcome;
            if (key.size() % 2 == 0)
                outcome.record = core::Record{.key = key, .value = "1"};
            return outcome;
        },
        0);
    const std::vector<core::WriteRequest> writes = batch.takeWrites({}, kValueBytesMax);
    require(writes.size() == writeCount && batch.hasWrites() == (writeCount != 0));
    std::vector<core::WriteOutcome> outcomes;
    for (const core::WriteRequest &write : writes) {
        // All writes of one key must take the same path, so that they keep their order.
        require(write.isJudged() == isUpdated[write.key]);
        outcomes.push_back(outcomeOf(write, outcomes.size()));
    }
    const QByteArray answer = batch.answer(outcomes, core::Readiness::Ready);
    require(answer.endsWith('\n'));
    const QByteArrayList answers = answer.chopped(1).split('\n');
    require(static_cast<std::size_t>(answers.size()) == lines.size());
    for (qsizetype i = 0; i < answers.size(); ++i)
        checkAnswer(answers[i], lines[static_cast<std::size_t>(i)]);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    checkBatch(QByteArray(reinterpret_cast<const char *>(data), static_cast<qsizetype>(size)));
    return 0;
}
