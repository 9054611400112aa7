// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/comparison_model.h"

#include "shared/text/json_text.h"

#include <QHash>
#include <QSet>

#include <algorithm>

namespace dynakv::admin {
namespace {

constexpr qsizetype kShownBytesMax = 500;

/// Returns one line for each member. Removes commas, because a new last member would otherwise also
/// change the line before it.
QByteArray laidOut(const QByteArray &json)
{
    return text::prettyJson(json).replace(",\n", "\n");
}

QByteArray joined(const QByteArrayList &lines)
{
    QByteArray text;
    for (qsizetype i = 0; i < lines.size(); ++i) {
        text += lines[i];
        if (i + 1 == lines.size())
            break;
        const QByteArray next = lines[i + 1].trimmed();
        const bool isOpening = lines[i].endsWith('{') || lines[i].endsWith('[');
        const bool isLast = next.startsWith('}') || next.startsWith(']');
        text += isOpening || isLast ? "\n" : ",\n";
    }
    return text;
}

/// Returns the members or elements of an object or array from laidOut().
QByteArrayList partsOf(const QByteArray &value)
{
    const QByteArrayList lines = value.split('\n');
    QByteArrayList parts;
    for (qsizetype i = 1, depth = 0; i + 1 < lines.size(); ++i) {
        if (depth == 0)
            parts.append(lines[i]);
        else
            parts.last() += '\n' + lines[i];
        const QByteArray line = lines[i].trimmed();
        depth += int(line.endsWith('{') || line.endsWith('[')) - int(line == "}" || line == "]");
    }
    return parts;
}

QByteArray memberName(const QByteArray &member)
{
    return member.left(text::afterString(member, member.indexOf('"')));
}

/// Makes each changed line its own difference, so that changes in neighbouring lines can be merged.
std::vector<text::Difference> splitByLine(const std::vector<text::Difference> &differences)
{
    std::vector<text::Difference> split;
    for (const text::Difference &each : differences) {
        if (each.leftCount != each.rightCount) {
            split.push_back(each);
            continue;
        }
        for (qsizetype i = 0; i < each.leftCount; ++i)
            split.push_back({each.left + i, 1, each.right + i, 1});
    }
    return split;
}

} // namespace

ComparisonModel::ComparisonModel(const QByteArray &base, const QByteArray &theirs,
                                 const QByteArray &mine, bool isText)
    : m_isText(isText)
{
    if (isText)
        addSequence(base.split('\n'), theirs.split('\n'), mine.split('\n'));
    else
        add({laidOut(base)}, {laidOut(theirs)}, {laidOut(mine)});
}

/// Adds the three versions of one place. Looks inside if all are objects, or all are arrays. An
/// element of an array that both have changed overlaps as a whole, because it may be another one.
void ComparisonModel::add(const Parts &base, const Parts &theirs, const Parts &mine, bool isElement)
{
    const bool isChangedByBoth = theirs != mine && mine != base && theirs != base;
    // Ends with the opening bracket. It is empty unless one side has several lines.
    const QByteArray tree = mine.value(0).contains('\n') ? mine[0] : theirs.value(0);
    const QByteArray head = tree.left(tree.indexOf('\n') + 1).replace('\n', "");
    const auto isAlike = [&head](const Parts &side) {
        return side.size() == 1 && side[0].startsWith(head);
    };
    if (head.isEmpty() || theirs == mine || !isAlike(theirs) || !isAlike(mine) ||
        !(base.isEmpty() || isAlike(base)) || (isElement && isChangedByBoth)) {
        if (isChangedByBoth) {
            const bool isNarrow = !isElement &&
                                  theirs.size() <= std::max<qsizetype>(base.size(), 1) &&
                                  !QSet<QByteArray>(base.begin(), base.end())
                                       .intersects(QSet<QByteArray>(mine.begin(), mine.end()));
            m_conflicts.append(differenceCount());
            m_overlaps.append({mine.join('\n'), isNarrow});
        }
        return addRows(theirs, mine, mine == base ? Side::Theirs : Side::Mine);
    }
    const QByteArray tail = tree.mid(tree.lastIndexOf('\n') + 1);
    addRows({head}, {head});
    if (head.endsWith('{'))
        addMembers(partsOf(base.value(0)), partsOf(theirs[0]), partsOf(mine[0]));
    else
        addSequence(partsOf(base.value(0)), partsOf(theirs[0]), partsOf(mine[0]));
    addRows({tail}, {tail});
}

/// Keeps my order. A member that only they have follows the same member as in their value.
void ComparisonModel::addMembers(const Parts &base, const Parts &theirs, const Parts &mine)
{
    struct Member
    {
        Parts base, theirs, mine, followers;
    };
    QHash<QByteArray, Member> members;
    for (const QByteArray &each : base)
        members[memberName(each)].base = {each};
    for (const QByteArray &each : mine)
        members[memberName(each)].mine = {each};
    QByteArray previous;
    for (const QByteArray &each : theirs) {
        const QByteArray name = memberName(each);
        members[name].theirs = {each};
        if (members[name].mine.isEmpty())
            members[previous].followers.append(name);
        else
            previous = name;
    }
    Parts names = members.value({}).followers;
    for (const QByteArray &each : mine)
        names << memberName(each) << members[memberName(each)].followers;
    for (const QByteArray &name : names) {
        const Member member = members.value(name);
        add(member.base, member.theirs, member.mine);
    }
}

/// Makes one difference of changes that overlap in \a base. All other changes stay separate.
void ComparisonModel::addSequence(const Parts &base, const Parts &theirs, const Parts &mine)
{
    std::vector<std::pair<text::Difference, bool>> changes; // True for mine.
    for (const bool isMine : {false, true})
        for (const text::Difference &each :
             splitByLine(text::differencesOf(base, isMine ? mine : theirs)))
            changes.emplace_back(each, isMine);
    std::ranges::stable_sort(changes, {}, [](const auto &each) {
        return std::pair(each.first.left, each.first.leftCount);
    });
    qsizetype end = 0;
    qsizetype theirShift = 0;
    qsizetype myShift = 0;
    for (auto next = changes.begin(); next != changes.end();) {
        const qsizetype begin = next->first.left;
        addRows(base.mid(end, begin - end), base.mid(end, begin - end));
        const qsizetype theirBegin = begin + theirShift;
        const qsizetype myBegin = begin + myShift;
        const auto theirParts = [&] {
            return theirs.mid(theirBegin, end + theirShift - theirBegin);
        };
        const auto isSameInsertion = [&](const text::Difference &each) {
            return each.left == begin && each.leftCount == 0 &&
                   mine.mid(each.right, each.rightCount) == theirParts();
        };
        do {
            end = std::max(end, next->first.left + next->first.leftCount);
            (next->second ? myShift : theirShift) += next->first.rightCount - next->first.leftCount;
        } while (++next != changes.end() &&
                 (next->first.left < end || isSameInsertion(next->first)));
        add(base.mid(begin, end - begin), theirParts(), mine.mid(myBegin, end + myShift - myBegin),
            !m_isText);
    }
    addRows(base.mid(end), base.mid(end));
}

void ComparisonModel::addRows(const Parts &theirs, const Parts &mine, Side side)
{
    const int number = theirs == mine ? -1 : differenceCount();
    if (number >= 0)
        m_chosen.push_back(side);
    qsizetype left = m_theirs.size();
    qsizetype right = m_mine.size();
    for (const QByteArray &part : theirs)
        m_theirs += part.split('\n');
    for (const QByteArray &part : mine)
        m_mine += part.split('\n');
    while (left < m_theirs.size() || right < m_mine.size())
        m_rows.push_back(
            {left < m_theirs.size() ? left++ : -1, right < m_mine.size() ? right++ : -1, number});
}

int ComparisonModel::rowOf(int difference) const
{
    const auto found = std::ranges::find(m_rows, difference, &Row::difference);
    return found == m_rows.end() ? -1 : static_cast<int>(found - m_rows.begin());
}

void ComparisonModel::choose(int difference, Side side)
{
    if (difference < 0 || difference >= differenceCount())
        return;
    m_chosen[static_cast<std::size_t>(difference)] = side;
    Q_EMIT dataChanged(index(0, 0), index(rowCount() - 1, 1));
}

ComparisonModel::Side ComparisonModel::chosen(int difference) const
{
    return m_chosen[static_cast<std::size_t>(difference)];
}

QByteArray ComparisonModel::result() const
{
    QByteArrayList lines;
    for (const Row &row : m_rows) {
        const bool isTheirs = row.difference >= 0 && chosen(row.difference) == Side::Theirs;
        const qsizetype line = isTheirs ? row.theirs : row.mine;
        if (line >= 0)
            lines.append(isTheirs ? m_theirs[line] : m_mine[line]);
    }
    return m_isText ? lines.join('\n') : joined(lines);
}

int ComparisonModel::rowCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : static_cast<int>(m_rows.size());
}

int ComparisonModel::columnCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : 2;
}

QVariant ComparisonModel::data(const QModelIndex &index, int role) const
{
    if (!checkIndex(index, CheckIndexOption::IndexIsValid | CheckIndexOption::ParentIsInvalid))
        return {};
    const Row &row = m_rows[static_cast<std::size_t>(index.row())];
    const auto side = static_cast<Side>(index.column());
    if (role == DifferenceRole)
        return row.difference;
    if (role == IsChosenRole)
        return row.difference < 0 || chosen(row.difference) == side;
    const qsizetype line = side == Side::Theirs ? row.theirs : row.mine;
    const QString text =
        line < 0 ? QString()
                 : QString::fromUtf8(
                       (side == Side::Theirs ? m_theirs : m_mine)[line].left(kShownBytesMax));
    if (role == Qt::DisplayRole)
        return text;
    if (role == Qt::AccessibleTextRole && row.difference >= 0)
        return data(index, IsChosenRole).toBool() ? tr("%1, chosen").arg(text)
                                                  : tr("%1, not chosen").arg(text);
    return {};
}

QVariant ComparisonModel::headerData(int section, Qt::Orientation orientation, int role) const
{
    if (role != Qt::DisplayRole || (orientation == Qt::Vertical && !hasIndex(section, 0)))
        return {};
    if (orientation == Qt::Vertical)
        return std::ranges::binary_search(m_conflicts, m_rows[std::size_t(section)].difference)
                   ? tr("Both changed this")
                   : QString();
    return section == 0 ? tr("Stored now") : tr("Yours");
}

} // namespace dynakv::admin
