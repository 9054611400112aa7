// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/activity/memory_panel.h"

#include "admin-gui/activity/share_list.h"
#include "admin-gui/connection/key_kind.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "shared/client/api.h"

#include <QComboBox>
#include <QLabel>
#include <QLineEdit>

namespace dynakv::admin {
namespace {

using base::api::KeyUsage;

/// If each key has a folder of its own, the folders say nothing, and must not fill the window's
/// memory.
constexpr std::size_t kUsageFoldersKept = 10'000;

QByteArray usageDelimiterOf(const Place &place)
{
    return place.isDatabase() ? ":" : "/";
}

void keepLargestFolders(KeyUsage &usage)
{
    if (usage.folders.size() < 2 * kUsageFoldersKept)
        return;
    const KeyUsage::Folder open = usage.folders.back(); // It may go on in the next page.
    usage.folders.pop_back();
    std::ranges::nth_element(usage.folders, usage.folders.begin() + kUsageFoldersKept,
                             std::greater(), &KeyUsage::Folder::bytes);
    usage.folders.resize(kUsageFoldersKept);
    usage.folders.push_back(open);
}

QList<ShareList::Share> folderSharesOf(const KeyUsage &usage, const Place &place)
{
    QList<ShareList::Share> shares;
    ShareList::Share rest{tr("(other keys)"), {usage.keys, usage.bytes}};
    for (const KeyUsage::Folder &folder : usage.folders) {
        shares.append(
            {displayKey(place.nameOf(folder.prefix)), {folder.keys, folder.bytes}, folder.prefix});
        rest.amount.add({-folder.keys, -folder.bytes});
    }
    return rest.amount.keys > 0 ? shares << rest : shares;
}

QList<ShareList::Share> kindSharesOf(const KeyUsage &usage, const Place &place)
{
    const std::vector<KeyKind> kinds = keyKindsIn(place);
    std::map<KeyKind, KeyUsage::Amount> amounts;
    for (const auto &[name, amount] : usage.kinds) {
        const auto kind = std::ranges::find(kinds, name, parameterOf);
        amounts[kind == kinds.end() ? KeyKind::String : *kind].add(amount);
    }
    QList<ShareList::Share> shares;
    for (const auto &[kind, amount] : amounts)
        shares.append({titleOf(kind), amount});
    return shares;
}

QList<ShareList::Share> expirySharesOf(const KeyUsage &usage)
{
    QList<ShareList::Share> shares;
    for (const auto &[name, amount] : usage.expiries)
        shares.append({name == "never"  ? tr("Never")
                       : name == "hour" ? tr("Within an hour")
                       : name == "day"  ? tr("Within a day")
                                        : tr("Later"),
                       amount});
    return shares;
}

} // namespace

MemoryPanel::MemoryPanel(Session &session, QWidget *parent)
    : LivePanel(session, 0, parent)
    , m_places(named(new QComboBox(this), "memoryPlace"))
    , m_prefix(newField("memoryPrefix", tr("Only keys that begin with… (Enter)"), this))
    , m_folders(named(new ShareList(tr("Prefix"), this), "memoryFolders"))
    , m_kinds(named(new ShareList(tr("Kind"), this), "memoryKinds"))
    , m_expiries(named(new ShareList(tr("Expires"), this), "memoryExpiries"))
    , m_state(named(newHelpLabel({}, this), "memoryState", "muted"))
{
    m_places->setAccessibleName(tr("Database"));
    for (const Place &each : Place::all())
        m_places->addItem(each.isDatabase() ? each.title() : tr("All keys"), each.prefix());
    m_prefix->setClearButtonEnabled(true);
    fillBox(
        new QVBoxLayout(this), {}, space::kSmall,
        {fillBox(new QHBoxLayout, {}, space::kSmall, {m_places, {m_prefix, 1}}),
         {fillBox(
              new QHBoxLayout, {}, space::kMedium,
              {{m_folders, 1},
               {fillBox(new QVBoxLayout, {}, space::kMedium, {{m_kinds, 3}, {m_expiries, 2}}), 1}}),
          1},
         m_state});
    const auto go = [this](const QByteArray &prefix) {
        m_places->setCurrentIndex(m_places->findData(Place::of(prefix).prefix()));
        m_prefix->setText(displayName(prefix));
        refresh();
    };
    connect(m_folders, &ShareList::prefixChosen, this, go);
    connect(m_places, &QComboBox::activated, this, [this, go] { go(place().prefix()); });
    connect(&session, &Session::placeChanged, this,
            [go](const Place &chosen) { go(chosen.prefix()); });
    connect(m_prefix, &QLineEdit::returnPressed, this, &LivePanel::refresh);
    connect(m_prefix, &QLineEdit::textEdited, this, [this](const QString &typed) {
        if (typed.isEmpty())
            refresh();
    });
}

Place MemoryPanel::place() const
{
    return Place::of(m_places->currentData().toByteArray());
}

void MemoryPanel::forget()
{
    m_usage = {};
    m_prefix->clear();
    showUsage();
}

void MemoryPanel::ask(QObject *context)
{
    m_counted = place().keyOf(keyFromDisplay(m_prefix->text()).value_or(m_prefix->text().toUtf8()));
    m_usage = {};
    showUsage();
    m_state->setText(tr("Counting…"));
    count(context);
}

void MemoryPanel::count(QObject *context)
{
    m_session.client()->send(
        client::usageRequest(m_counted, usageDelimiterOf(place()), m_usage.next, true),
        client::readUsage, context, [this, context](const auto &page) {
            if (!page.value)
                return m_state->setText(displaySentence(page.failure.message));
            m_usage.addPage(*page.value);
            keepLargestFolders(m_usage);
            showUsage();
            if (!m_usage.next.isEmpty())
                count(context);
        });
}

void MemoryPanel::showUsage()
{
    m_folders->setShares(folderSharesOf(m_usage, place()), m_usage.bytes);
    m_kinds->setShares(kindSharesOf(m_usage, place()), m_usage.bytes);
    m_expiries->setShares(expirySharesOf(m_usage), m_usage.bytes);
    m_state->setText(
        m_usage.next.isEmpty()
            ? tr("%1 take %2 in each copy, without history. Double-click a prefix to look inside.")
                  .arg(displayKeyCount(m_usage.keys), displaySize(m_usage.bytes))
            : tr("Counting: %1 of %2…")
                  .arg(displayCount(m_usage.keys), displayKeyCount(m_usage.totalEstimate, true)));
}

} // namespace dynakv::admin
