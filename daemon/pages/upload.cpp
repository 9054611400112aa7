// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/pages/upload.h"

#include "daemon/pages/tree_editor.h"

#include <memory>
#include <utility>

namespace dynakv::pages {

core::TransactionRequest Upload::toRequest() const
{
    core::TransactionRequest request{.effort = core::Effort::Long, .bytes = json.size()};
    if (tree != 0)
        request.likelyKeys = {core::anchorKeyOf(tree)};
    if (isLast)
        request.keys = {key};
    request.function = [all = std::make_shared<const Upload>(*this)](const auto &input) {
        return (*all)(input);
    };
    return request;
}

QByteArray Upload::rootAfter(const core::Anchor &anchor, core::TreeId id, PageSet &pages) const
{
    if (anchor.parts == 0)
        return builtRoot(kind, json, id, shape.pageBytes, pages);
    Tree old(kind, anchor.root, pages);
    Edit edit{{}, entriesOf(kind, json), old.count()};
    for (const Entry &entry : isSequence(kind) ? std::span<Entry>() : edit.added) {
        if (const auto stored = old.find(entry.name, true))
            edit.removed.push_back(stored->span());
    }
    return editedRoot(old, std::move(edit), shape.pageBytes);
}

core::TransactionResult Upload::operator()(const core::TransactionInput &input) const
{
    using State = core::Anchor::State;
    using Status = Outcome::Status;
    PageSet pages(input);
    Outcome outcome{.tree = tree != 0 ? tree : pages.create(key)};
    const core::Record *const stored = tree != 0 ? input.live(core::anchorKeyOf(tree)) : nullptr;
    auto anchor = tree == 0 ? core::Anchor{State::Building, key, 0, 0, rootTypeOf(kind)}
                  : stored  ? core::Anchor::fromBytes(stored->value)
                            : std::nullopt;
    if (!anchor || anchor->state != State::Building || anchor->owner != key ||
        anchor->rootType != rootTypeOf(kind) || part > anchor->parts)
        return {.reply = Outcome{Status::Unknown}};
    if (part < anchor->parts)
        return {.reply = isLast ? Outcome{Status::Unknown} : outcome};
    if (const auto *const live =
            isLast ? input.live(key, core::TransactionInput::Need::Head) : nullptr)
        outcome.existing = tagOf(*live);
    if (isLast && !condition.holds(outcome.existing)) {
        outcome.status = Status::ConditionFailed;
        pages.setAnchor(outcome.tree, {State::Dead, key});
        return {pages.changesOf({tree}), outcome};
    }

    anchor->root = rootAfter(*anchor, outcome.tree, pages);
    ++anchor->parts;
    anchor->partAtMs = input.wallMs;
    core::Change value{core::Change::Kind::Value, anchor->root, anchor->rootType, expiresAtMs};
    const bool isSmall = isLast && core::shownBytesOf(value) <= shape.splitBytes(kind);
    if (isSmall) {
        value.value = Tree(kind, anchor->root, pages).wholeText();
        value.contentType = text::contentTypeOf(kind);
        pages.drop(outcome.tree);
    }
    if (pages.isIncomplete())
        return {.reply = Outcome{Status::LacksPage}};
    // The sweep takes the pages if the key does not get the root.
    pages.setAnchor(outcome.tree, isLast ? core::Anchor{State::Owned, key} : *anchor);
    core::TransactionResult result{pages.changesOf({outcome.tree}), outcome};
    if (isLast && expiresAtMs != 0 && expiresAtMs <= input.wallMs)
        value = {core::Change::Kind::Delete};
    if (isLast)
        result.changes[key] = std::move(value);
    return result;
}

} // namespace dynakv::pages
