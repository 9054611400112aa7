// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_tree.h"

#include "admin-gui/keys/key_delegate.h"
#include "admin-gui/widgets/tokens.h"

#include <QGuiApplication>
#include <QHeaderView>
#include <QKeyEvent>
#include <QTimer>

namespace dynakv::admin {
namespace {

/// Paints the open key in bold, and a link in its colour.
class FolderDelegate final : public KeyDelegate
{
public:
    FolderDelegate(int rowHeight, KeyTree &tree)
        : KeyDelegate(&tree)
        , m_tree(tree)
        , m_rowHeight(rowHeight)
    {
    }

    [[nodiscard]] QSize sizeHint(const QStyleOptionViewItem &option,
                                 const QModelIndex &index) const override
    {
        return {QStyledItemDelegate::sizeHint(option, index).width(), m_rowHeight};
    }

protected:
    void initStyleOption(QStyleOptionViewItem *option, const QModelIndex &index) const override
    {
        KeyDelegate::initStyleOption(option, index);
        const QByteArray &open = m_tree.openKey();
        if (index.column() == KeyRows::KeyColumn && !open.isEmpty() &&
            index.data(KeyRows::KeyRole).toByteArray() == open)
            option->font.setBold(true);
        if (m_tree.isLink(index))
            option->palette.setColor(QPalette::Text, tokens().accent);
    }

private:
    const KeyTree &m_tree;
    int m_rowHeight;
};

} // namespace

KeyTree::KeyTree(FolderModel &folders, int rowHeight, QWidget *parent)
    : QTreeView(parent)
    , m_folders(folders)
{
    setItemDelegate(new FolderDelegate(rowHeight, *this));
    setFrameShape(QFrame::NoFrame);
    setUniformRowHeights(true);
    setExpandsOnDoubleClick(false); // A single click opens a folder.
    setEditTriggers(NoEditTriggers);
    setIndentation(space::kLarge);
    header()->setSectionsMovable(false);
    header()->setHighlightSections(false);
    connect(this, &QTreeView::expanded, &m_folders, &FolderModel::open);
    connect(this, &QTreeView::collapsed, &m_folders, &FolderModel::close);
    connect(this, &QTreeView::expanded, this, [this](const QModelIndex &row) {
        m_openFolders += m_folders.folderAt(row).value_or("");
    });
    connect(this, &QTreeView::collapsed, this, [this](const QModelIndex &row) {
        m_openFolders -= m_folders.folderAt(row).value_or("");
    });
    connect(this, &QTreeView::clicked, this, &KeyTree::activateRow);
}

bool KeyTree::isLink(const QModelIndex &index) const
{
    return m_folders.fullFolderAt(index).has_value();
}

void KeyTree::setOpenKey(const QByteArray &key)
{
    m_openKey = key;
    viewport()->update();
}

void KeyTree::activateRow(const QModelIndex &index)
{
    if (QGuiApplication::keyboardModifiers() & (Qt::ControlModifier | Qt::ShiftModifier))
        return; // The user selects several rows.
    const QModelIndex row = index.siblingAtColumn(KeyRows::KeyColumn);
    if (m_folders.folderAt(row))
        setExpanded(row, !isExpanded(row));
    else if (const auto prefix = m_folders.fullFolderAt(row))
        Q_EMIT listRequested(*prefix);
}

void KeyTree::keyPressEvent(QKeyEvent *event)
{
    if (event->key() == Qt::Key_Return || event->key() == Qt::Key_Enter)
        activateRow(currentIndex());
    else if (event->key() != Qt::Key_Asterisk) // QTreeView would open all folders inside.
        QTreeView::keyPressEvent(event);
}

/// Opens folders that were open before.
void KeyTree::rowsInserted(const QModelIndex &parent, int first, int last)
{
    QTreeView::rowsInserted(parent, first, last);
    for (int i = first; i <= last; ++i) {
        const QModelIndex index = m_folders.index(i, 0, parent);
        if (const auto prefix = m_folders.folderAt(index);
            prefix && m_openFolders.contains(*prefix))
            QTimer::singleShot(0, this,
                               [this, row = QPersistentModelIndex(index)] { expand(row); });
    }
}

} // namespace dynakv::admin
