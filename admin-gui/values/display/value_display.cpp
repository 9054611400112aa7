// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_display.h"

#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/display/value_find_bar.h"
#include "admin-gui/values/display/value_image.h"
#include "admin-gui/values/display/value_viewer.h"
#include "admin-gui/values/editing/value_edit.h"
#include "admin-gui/values/tables/collection_table.h"
#include "admin-gui/widgets/parts.h"

#include <QKeyEvent>
#include <QStackedWidget>

#include <memory>
#include <utility>

namespace dynakv::admin {
namespace {

/// Returns null unless \a value is a collection.
SharedCollection collectionIn(const client::Value &value)
{
    const auto kind = text::tableKindOf(value.contentType);
    if (!kind)
        return {};
    auto collection = text::Collection::fromJson(*kind, value.bytes);
    return collection ? std::make_shared<text::Collection>(*std::move(collection)) : nullptr;
}

/// Returns the kind of \a value if a table reads its rows by itself.
std::optional<text::Collection::Kind> pagedKindOf(const client::Value &value)
{
    const auto kind = text::collectionKindOf(value.contentType);
    return kind == text::Collection::Kind::Stream || isPaged(value) ? kind : std::nullopt;
}

} // namespace

struct ValueDisplay::Prepared
{
    ValueView view;
    DecodedImage image;
    std::optional<ValueLines> lines; ///< Set if the viewer shows the value.
    SharedCollection collection;     ///< Set if the table shows the value.
};

ValueDisplay::ValueDisplay(QWidget *parent)
    : QWidget(parent)
    , m_findBar(new ValueFindBar(this))
    , m_views(new QStackedWidget(this))
    , m_editor(named(new ValueEditor(this), "valueEditor"))
    , m_viewer(named(new ValueViewer(this), "valueViewer"))
    , m_image(named(new ValueImage(this), "valueImage"))
    , m_table(new CollectionTable(this))
{
    m_editor->setAccessibleName(tr("Value"));
    m_viewer->setAccessibleName(tr("Value, read only"));
    for (QWidget *view : std::initializer_list<QWidget *>{m_editor, m_viewer, m_image, m_table})
        m_views->addWidget(view);
    fillBox(new QVBoxLayout(this), {}, 0, {m_findBar, {m_views, 1}});
    connect(m_editor, &QPlainTextEdit::textChanged, m_findBar, &ValueFindBar::updateAfterEdit);
}

ValueDisplay::~ValueDisplay()
{
    m_thread.clear();
}

/// Does all slow work. Can run on any thread.
ValueDisplay::Prepared ValueDisplay::prepare(const QByteArray &key, const client::Value &value,
                                             bool isForEditing, const ValueChoice &choice,
                                             int columns)
{
    if (auto collection = choice.kind ? nullptr : collectionIn(value))
        return {{.isCollection = true, .isTable = true}, {}, {}, std::move(collection)};
    Prepared result{viewOf(value, isForEditing, choice), {}, {}, {}};
    ValueView &view = result.view;
    view.isCollection = text::tableKindOf(value.contentType).has_value();
    if (view.kind == ValueKind::Image) {
        result.image = decodeImage(view.text);
        if (!result.image.fault.isEmpty())
            showPlain(view, result.image.fault);
    }
    if (view.kind == ValueKind::Text)
        view.syntax = choice.syntax ? *choice.syntax : syntaxOf(key, value.contentType, view.text);
    if (view.kind != ValueKind::Image && !view.fitsEditor()) {
        result.lines.emplace(view.text, view.form);
        result.lines->setWidth(columns);
    }
    return result;
}

void ValueDisplay::showValue(const QByteArray &key, const client::Value &value, bool isForEditing,
                             const ValueChoice &choice)
{
    clear();
    m_key = key;
    m_choice = choice;
    if (const auto kind = pagedKindOf(value)) {
        m_view = {.isCollection = true, .isTable = true};
        m_table->showPaged(key, *kind);
        m_views->setCurrentWidget(m_table);
        m_isShown = true;
        return Q_EMIT shown();
    }
    const int columns = m_viewer->columns();
    const bool isShortJson = isStoredJson(value, choice) && value.bytes.size() <= kAutoEditBytesMax;
    if (isShortJson || isForEditing || !m_thread.start())
        return showPrepared(prepare(key, value, isForEditing, choice, columns));
    m_thread.post([this, key, value, choice, columns, generation = m_generation] {
        const auto result = std::make_shared<Prepared>(prepare(key, value, false, choice, columns));
        m_prepared.post([this, generation, result] {
            if (generation == m_generation)
                showPrepared(std::move(*result));
        });
    });
}

void ValueDisplay::showUpdate(const client::Value &value)
{
    // A table stays paged while its collection shrinks, so that it keeps its place and its filter.
    if (m_table->isPaged() &&
        text::collectionKindOf(value.contentType) == m_table->collection()->kind)
        return m_table->outdate();
    if (const auto rows = m_view.isTable ? collectionIn(value) : nullptr;
        rows && rows->kind == m_table->collection()->kind) {
        m_table->showUpdate(rows);
        return Q_EMIT shown();
    }
    const auto returnToSpot = [this, inEditor = m_editor->spot(), inViewer = m_viewer->spot()] {
        m_editor->returnTo(inEditor);
        m_viewer->returnTo(inViewer);
    };
    const std::function<void()> pending = m_returnToSpot ? m_returnToSpot : returnToSpot;
    showValue(m_key, value, m_view.isEditable() && value.bytes.size() <= kAutoEditBytesMax,
              m_choice);
    if (m_isShown)
        pending();
    else
        m_returnToSpot = pending;
}

void ValueDisplay::showPrepared(Prepared prepared)
{
    m_view = std::move(prepared.view);
    const QByteArray text = std::exchange(m_view.text, {});
    m_shownBytes = text.size();
    m_views->setCurrentWidget(fillView(prepared, text));
    m_isShown = true;
    if (const auto returnToSpot = std::exchange(m_returnToSpot, {}))
        returnToSpot();
    Q_EMIT shown();
}

/// Shows the value in a suitable widget and returns the widget.
QWidget *ValueDisplay::fillView(Prepared &prepared, const QByteArray &text)
{
    if (m_view.isTable) {
        m_table->showCollection(m_key, std::move(prepared.collection));
        return m_table;
    }
    if (m_view.kind == ValueKind::Image) {
        const QSize size = prepared.image.size;
        m_detail = tr("%1 × %2 px").arg(size.width()).arg(size.height());
        m_image->setImage(prepared.image);
        return m_image;
    }
    if (prepared.lines) {
        m_viewer->setLines(std::move(*prepared.lines));
        m_findBar->setTarget(m_viewer);
        return m_viewer;
    }
    m_editor->setSyntax(m_view.syntax);
    m_editor->setPlainText(toEditorText(text));
    m_editor->document()->setModified(false);
    m_findBar->setTarget(m_editor);
    return m_editor;
}

void ValueDisplay::clear()
{
    ++m_generation;
    m_isShown = false;
    m_returnToSpot = {};
    m_thread.clear();
    m_findBar->setTarget(nullptr);
    m_shownBytes = 0;
    m_view = {};
    m_detail.clear();
    m_editor->clear();
    m_editor->document()->setModified(false);
    m_viewer->setLines({});
    m_image->setImage({});
    m_table->showCollection({}, {});
}

void ValueDisplay::storeAsShown()
{
    if (!m_view.oneLine)
        return;
    m_view.oneLine.reset();
    m_editor->document()->setModified(true);
}

/// Handles Ctrl+F while the value has the focus. Otherwise, the shortcut of the window applies.
bool ValueDisplay::event(QEvent *event)
{
    if (event->type() == QEvent::ShortcutOverride &&
        static_cast<QKeyEvent *>(event)->matches(QKeySequence::Find)) {
        event->accept();
        return true;
    }
    return QWidget::event(event);
}

void ValueDisplay::keyPressEvent(QKeyEvent *event)
{
    if (event->matches(QKeySequence::Find) && m_view.isTable)
        m_table->focusFilter();
    else if (event->matches(QKeySequence::Find))
        m_findBar->open();
    else if (event->key() == Qt::Key_Escape && m_findBar->isVisible())
        m_findBar->hideBar();
    else
        QWidget::keyPressEvent(event);
}

} // namespace dynakv::admin
