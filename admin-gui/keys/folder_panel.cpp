// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/folder_panel.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/text_label.h"
#include "shared/base/limits.h"
#include "shared/client/api.h"

#include <QLabel>
#include <QPushButton>
#include <QTreeWidget>

namespace dynakv::admin {

/// A click on a folder must not keep a node busy for minutes.
constexpr qint64 kCountedKeysMax = 1'000'000;

FolderPanel::FolderPanel(Session &session, QWidget *parent)
    : QWidget(parent)
    , m_session(session)
    , m_placeKeys(session)
    , m_title(named(new TextLabel(this), "folderTitle", "title"))
    , m_facts(named(newHelpLabel({}, this), "folderFacts", "muted"))
    , m_largest(newList("largestKeys", {tr("Largest keys"), tr("Size")}, this))
    , m_revert(named(new QPushButton(icon("discard"), tr("Revert…"), this), "folderRevert"))
    , m_copy(named(new QPushButton(icon("copy"), tr("Compare or copy…"), this), "folderCopy"))
{
    setObjectName(QStringLiteral("folderPanel"));
    setAttribute(Qt::WA_StyledBackground);
    m_largest->setTextElideMode(Qt::ElideMiddle);
    m_largest->setColumnWidth(1, 110);
    m_largest->headerItem()->setTextAlignment(1, Qt::AlignRight | Qt::AlignVCenter);
    auto *history = named(new QPushButton(icon("history"), tr("History"), this), "folderHistory");
    m_copy->setToolTip(tr("Compare this folder with another cluster, and copy keys to it"));
    m_revert->setToolTip(tr("Give the keys of this folder the values of an earlier time"));
    auto *header = setRole(new QFrame(this), "panelHeader");
    fillBox(new QVBoxLayout(header), {space::kLarge, space::kLarge, space::kMedium, space::kMedium},
            space::kSmall,
            {m_title, m_facts,
             fillBox(new QHBoxLayout, {}, space::kSmall, {history, m_revert, m_copy, spring(1)})});
    fillBox(new QVBoxLayout(this), {}, 0, {header, {m_largest, 1}});
    connect(history, &QPushButton::clicked, this, &FolderPanel::historyRequested);
    connect(m_revert, &QPushButton::clicked, this, &FolderPanel::revertRequested);
    connect(m_copy, &QPushButton::clicked, this, &FolderPanel::copyRequested);
    connect(m_largest, &QTreeWidget::itemActivated, this, [this](const QTreeWidgetItem *row) {
        Q_EMIT keyRequested(row->data(0, Qt::UserRole).toByteArray());
    });
}

void FolderPanel::showFolder(const QByteArray &prefix)
{
    m_prefix = prefix;
    m_title->setFullText(displayName(prefix));
    // These commands take all keys of a prefix, and so would leave the place.
    const bool isAroundDatabases = KeyRange{prefix}.surroundsDatabases();
    m_revert->setEnabled(!isAroundDatabases && m_session.rights().mayWrite(prefix));
    m_copy->setEnabled(!isAroundDatabases);
    m_facts->setText(tr("Counting…"));
    m_largest->clear();
    m_usage = {};
    m_counting = std::make_unique<QObject>();
    if (isVisible() && m_session.isOpen())
        count({});
}

void FolderPanel::showEvent(QShowEvent *)
{
    showFolder(m_prefix);
}

void FolderPanel::hideEvent(QHideEvent *)
{
    m_counting.reset();
}

void FolderPanel::count(const QByteArray &after)
{
    if (!KeyRange{m_prefix}.surroundsDatabases()) {
        // No usual key contains this delimiter, so the pages have no rows for inner folders.
        return m_session.client()->send(client::usageRequest(m_prefix, "\x01", after),
                                        client::readUsage, m_counting.get(),
                                        [this](const auto &page) { addPage(page); });
    }
    // The node would count the databases too.
    const client::ListQuery query{
        .prefix = m_prefix, .after = after, .limit = base::limits::kPageKeysMax};
    m_placeKeys.fetchKeys(query, m_counting.get(),
                          [this](const client::Result<base::api::KeyPage> &page) {
                              if (!page.ok())
                                  return addPage({{}, page.failure});
                              base::api::KeyUsage usage;
                              for (const base::api::KeyEntry &entry : page.value->keys)
                                  usage.addKey(entry.key, 0, entry.size);
                              usage.next = page.value->next;
                              usage.totalEstimate = page.value->totalEstimate;
                              addPage({usage});
                          });
}

void FolderPanel::addPage(const client::Result<base::api::KeyUsage> &page)
{
    if (!page.ok())
        return m_facts->setText(displaySentence(page.failure.message));
    m_usage.addPage(*page.value);
    m_usage.next = page.value->next;
    m_usage.totalEstimate = page.value->totalEstimate;
    showUsage();
    if (!m_usage.next.isEmpty() && m_usage.keys < kCountedKeysMax && m_session.isOpen())
        count(m_usage.next);
}

void FolderPanel::showUsage()
{
    const QString size = displaySize(m_usage.bytes);
    m_facts->setText(m_usage.next.isEmpty()
                         ? tr("%1  ·  %2").arg(displayKeyCount(m_usage.keys), size)
                         : tr("%1 in the first %2 of %3")
                               .arg(size, displayCount(m_usage.keys),
                                    displayKeyCount(m_usage.totalEstimate, true)));
    m_largest->clear();
    for (const auto &[key, bytes] : m_usage.largest) {
        const QString name =
            key == m_prefix ? displayName(key) : displayKey(key.mid(m_prefix.size()));
        // Everywhere else, the size of a key is that of its value.
        auto *row = new QTreeWidgetItem(m_largest, {name, displaySize(bytes - key.size())});
        row->setData(0, Qt::UserRole, key);
        row->setTextAlignment(1, Qt::AlignRight | Qt::AlignVCenter);
    }
}

} // namespace dynakv::admin
