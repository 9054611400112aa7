// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/member_table.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/row_table.h"
#include "admin-gui/widgets/text_label.h"

#include <QAction>
#include <QClipboard>
#include <QGuiApplication>
#include <QHeaderView>
#include <QScopedValueRollback>
#include <QStyledItemDelegate>

#include <algorithm>

namespace dynakv::admin {
namespace {

constexpr int kRowHeight = 34;

/// Paints the state of a member with its icon in its colour, and marks the node in use.
class MemberDelegate final : public QStyledItemDelegate
{
public:
    using QStyledItemDelegate::QStyledItemDelegate;

protected:
    void initStyleOption(QStyleOptionViewItem *option, const QModelIndex &index) const override
    {
        QStyledItemDelegate::initStyleOption(option, index);
        const auto setText = [option](const QColor &colour) {
            option->palette.setColor(QPalette::Text, colour);
            option->palette.setColor(QPalette::HighlightedText, colour);
        };
        if (index.column() == MemberModel::StateColumn) {
            StateMark mark = stateMark(index.data(MemberModel::StateRole).toByteArray());
            if (mark.tone == Tone::Good &&
                !index.data(MemberModel::ProblemsRole).toString().isEmpty())
                mark = {toneIcon(Tone::Warning), Tone::Warning};
            option->features |= QStyleOptionViewItem::HasDecoration;
            option->icon = icon(mark.icon, mark.tone);
            option->decorationSize = QSize(18, 18);
            setText(tokens().of(mark.tone));
        }
        if (index.column() == MemberModel::AddressColumn &&
            index.data(MemberModel::InUseRole).toBool()) {
            option->text += QStringLiteral("   ") + MemberTable::tr("in use");
            option->font.setBold(true);
        }
    }
};

} // namespace

MemberTable::MemberTable(Session &session, QWidget *parent)
    : QFrame(parent)
    , m_session(session)
    , m_table(named(new RowTable(kRowHeight, this), "memberTable"))
    , m_cluster(named(new TextLabel(this), "clusterName", "muted"))
{
    setFocusProxy(m_table);
    fillBox(new QVBoxLayout(this), {}, space::kSmall, {{m_table, 1}, m_cluster});
    m_table->setAccessibleName(tr("Members of the cluster"));
    m_table->setModel(&m_model);
    m_table->setItemDelegate(new MemberDelegate(m_table));
    m_table->setContextMenuPolicy(Qt::ActionsContextMenu);
    QHeaderView *header = m_table->horizontalHeader();
    header->setSectionResizeMode(QHeaderView::ResizeToContents);
    header->setStretchLastSection(true);
    m_table->addAction(tr("Use this node"), this, [this] {
        if (const auto node = base::parseEndpoint(
                m_table->currentIndex().data(MemberModel::AddressRole).toByteArray()))
            m_session.useNode(*node);
    });
    m_table->addAction(tr("Copy node ID"), this, [this] {
        QGuiApplication::clipboard()->setText(
            m_table->currentIndex().data(MemberModel::IdRole).toString());
    });
    connect(m_table->selectionModel(), &QItemSelectionModel::currentRowChanged, this,
            [this](const QModelIndex &row) {
                if (!m_isUpdating)
                    Q_EMIT selected(row.data(MemberModel::IdRole).toByteArray());
            });
}

void MemberTable::refresh()
{
    const base::api::ClusterStatus &status = m_session.status();
    const QScopedValueRollback updating(m_isUpdating, true);
    m_model.setMembers(status.members, status.timeMs);
    m_table->setColumnHidden(MemberModel::PartitionsColumn, !status.isSpread());
    m_table->setColumnHidden(MemberModel::ZoneColumn,
                             std::ranges::all_of(m_model.members(), &QByteArray::isEmpty,
                                                 &base::api::MemberStatus::zone));
    m_table->setMinimumHeight(5 * kRowHeight);
    m_cluster->setFullText(status.state != "ready"
                               ? displayKey(status.state + ": " + status.detail)
                               : tr("Cluster ID %1").arg(displayKey(status.clusterId)));
}

void MemberTable::select(const QByteArray &id)
{
    const auto &members = m_model.members();
    const auto row = std::ranges::find(members, id, &base::api::MemberStatus::id) - members.begin();
    const QScopedValueRollback updating(m_isUpdating, true);
    if (row != m_table->currentIndex().row())
        m_table->setCurrentIndex(m_model.index(static_cast<int>(row), 0));
}

} // namespace dynakv::admin
