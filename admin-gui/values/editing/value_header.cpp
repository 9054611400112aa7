// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/value_header.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/values/display/value_display.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/display/value_kind_button.h"
#include "admin-gui/values/editing/key_document.h"
#include "admin-gui/values/tables/collection_table.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/pill.h"
#include "admin-gui/widgets/text_label.h"

#include <QDateTime>
#include <QToolButton>

namespace dynakv::admin {

ValueHeader::ValueHeader(const KeyDocument &document, const ValueDisplay &display, QWidget *parent)
    : QFrame(parent)
    , m_document(document)
    , m_display(display)
    , m_key(named(new TextLabel(this), "valueKey", "title"))
    , m_place(named(new Pill(this), "valuePlace"))
    , m_modified(named(new Pill(this), "valueModified"))
    , m_kind(new ValueKindButton(this))
    , m_facts(named(new TextLabel(this), "valueFacts", "muted"))
{
    using enum Tool;
    setRole(this, "panelHeader");
    m_facts->setElideMode(Qt::ElideRight);
    m_modified->setContent(Tone::Warning, tr("Unsaved"));
    const auto add = [this](Tool which, const char *name, const char *iconName, const QString &help,
                            const QString &label = {}) {
        QToolButton *const added = m_tools[which] = newTool(name, icon(iconName), help, this);
        added->setText(label);
        return added;
    };
    const auto addChip = [&add](Tool which, const char *name, const char *iconName,
                                const QString &help) {
        QToolButton *const added = setRole(add(which, name, iconName, help), "chip");
        added->setToolButtonStyle(Qt::ToolButtonTextBesideIcon);
        return added;
    };
    QLayout *const first = fillBox(
        new QHBoxLayout, {}, space::kSmall,
        {m_key, m_place, m_modified, spring(1),
         fillBox(
             new QHBoxLayout, {}, 0,
             {add(Favourite, "favouriteButton", "star", tr("Add to the favourites")),
              add(Find, "findButton", "search", tr("Find in the value (F3, or Ctrl+F in it)"),
                  tr("Find")),
              add(History, "historyButton", "history", tr("History (Ctrl+Shift+H)"), tr("History")),
              add(Locate, "locateButton", "locate", tr("Where is this key?"), tr("Nodes")),
              add(Rename, "renameButton", "edit", tr("Rename this key"), tr("Rename")),
              add(Duplicate, "duplicateButton", "copy", tr("Duplicate this key"), tr("Duplicate")),
              add(Delete, "deleteButton", "delete", tr("Delete this key"), tr("Delete key"))})});
    QLayout *const second = fillBox(
        new QHBoxLayout, {}, space::kSmall,
        {m_kind, addChip(Flag, "flagButton", "type-true", tr("Switch the flag. Save stores it.")),
         addChip(Expiry, "expiryButton", "expiry", tr("Change the expiry")), BoxPart(m_facts, 1),
         add(Format, "formatButton", "format", tr("Indent the JSON (Ctrl+Shift+F)"), tr("Format")),
         add(Minify, "minifyButton", "compact",
             tr("Remove all optional white space (Ctrl+Shift+M)"), tr("Minify")),
         add(String, "stringButton", "type-string",
             tr("Edit the string at the cursor as text (Ctrl+E)"), tr("String")),
         strut(32)});
    fillBox(new QVBoxLayout(this), {space::kLarge, space::kMedium, space::kMedium, space::kSmall},
            space::kTiny, {first, second});
}

/// Gives labels to as many tools as the width allows. The name and the facts keep their space.
void ValueHeader::resizeEvent(QResizeEvent *event)
{
    using enum Tool;
    constexpr int kTextToolsWidthMin = 900;
    constexpr int kKeyNameWidthMin = 240; // The part that labels do not take.
    QFrame::resizeEvent(event);
    const auto setLabel = [this](Tool which, bool hasLabel) {
        tool(which).setToolButtonStyle(hasLabel ? Qt::ToolButtonTextBesideIcon
                                                : Qt::ToolButtonIconOnly);
    };
    for (const Tool each : {Format, Minify, String})
        setLabel(each, width() >= kTextToolsWidthMin);
    constexpr std::array kInOrderOfLabels{Delete, Rename, Duplicate, History, Find, Locate};
    int spare = width() - kKeyNameWidthMin;
    for (const Tool each : kInOrderOfLabels) {
        setLabel(each, false);
        spare -= tool(each).sizeHint().width();
    }
    for (const Tool each : kInOrderOfLabels) {
        spare -= fontMetrics().horizontalAdvance(tool(each).text()) + space::kSmall;
        setLabel(each, spare >= 0);
    }
}

void ValueHeader::showLoading()
{
    const Place place = Place::of(m_document.key());
    m_key->setFullText(displayName(m_document.key()));
    m_place->setContent(Tone::Muted, tr("DB %1").arg(place.database().value_or(0)));
    m_place->setToolTip(place.title());
    m_place->setVisible(place.isDatabase());
    m_kind->setWaiting();
    m_facts->setFullText(tr("Loading…"));
}

void ValueHeader::showFacts()
{
    const client::Value &value = m_document.value();
    QStringList facts{
        displaySize(isPaged(value) ? m_display.table().pagedBytes() : value.bytes.size())};
    if (!m_display.detail().isEmpty())
        facts += m_display.detail();
    if (const auto kind = text::collectionKindOf(value.contentType))
        facts += tr("Redis %1").arg(QString::fromLatin1(toText(*kind)));
    else if (value.isRaw && value.contentType != "application/octet-stream")
        facts += displayKey(value.contentType);
    const qint64 now = QDateTime::currentMSecsSinceEpoch();
    const qint64 expiry = m_document.expiresAtMs();
    tool(Tool::Expiry)
        .setText(expiry == 0    ? tr("No expiry")
                 : expiry > now ? tr("Expires in %1").arg(displayTimeLeft(expiry, now))
                                : tr("Expired"));
    if (value.updatedAtMs != 0)
        facts.prepend(tr("changed %1").arg(m_document.ageText()));
    m_facts->setFullText(facts.join(QStringLiteral("  ·  ")));
    m_facts->setToolTip(
        toolTipOf(tr("%1\nversion %2").arg(m_facts->fullText(), displayKey(value.version))));
}

void ValueHeader::showState(bool isModified, bool hasJsonFault, std::optional<bool> flag)
{
    using enum Tool;
    const bool isReady = m_document.state() == KeyDocument::State::Ready;
    const bool canWrite = isReady && m_document.mayWrite();
    const bool isEditable = m_display.view().isEditable();
    m_kind->setEnabled(isReady && !isModified && !m_display.table().isPaged());
    m_modified->setVisible(isModified);
    tool(Find).setEnabled(m_display.findBar().hasTarget());
    tool(Flag).setVisible(flag.has_value());
    tool(Flag).setEnabled(canWrite && isEditable);
    tool(Flag).setText(flag == true ? tr("On") : tr("Off"));
    tool(Flag).setIcon(flag == true ? icon("type-true", Tone::Good)
                                    : icon("type-false", Tone::Muted));
    for (const Tool each : {Format, Minify, String}) {
        tool(each).setVisible(m_document.mayWrite() && !flag && m_display.editor()->isJson() &&
                              isEditable);
        tool(each).setEnabled(canWrite && isEditable && !hasJsonFault);
    }
    for (const Tool each : {Rename, Duplicate, Delete, Expiry})
        tool(each).setEnabled(canWrite);
}

void ValueHeader::setFavourite(bool isOn)
{
    QToolButton &star = tool(Tool::Favourite);
    star.setIcon(isOn ? icon("star-full", Tone::Warning) : icon("star"));
    star.setToolTip(isOn ? tr("Remove from the favourites") : tr("Add to the favourites"));
    star.setAccessibleName(star.toolTip());
}

} // namespace dynakv::admin
