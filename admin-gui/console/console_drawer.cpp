// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/console/console_drawer.h"

#include "admin-gui/console/command_field.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/question_dialog.h"
#include "admin-gui/widgets/text_label.h"

#include <QFontDatabase>
#include <QKeyEvent>
#include <QPlainTextEdit>
#include <QSyntaxHighlighter>
#include <QToolButton>

namespace dynakv::admin {
namespace {

constexpr int kConsoleCharactersMax = 1'000'000;
constexpr int kConsoleHeight = 200;
constexpr int kToneProperty = QTextFormat::UserProperty;

/// Gives each line the colour that its tone has in the current theme.
class ToneColours final : public QSyntaxHighlighter
{
public:
    using QSyntaxHighlighter::QSyntaxHighlighter;

protected:
    void highlightBlock(const QString &line) override
    {
        const int tone = currentBlock().blockFormat().intProperty(kToneProperty);
        setFormat(0, static_cast<int>(line.size()), tokens().of(static_cast<Tone>(tone)));
    }
};

} // namespace

ConsoleDrawer::ConsoleDrawer(Session &session, QWidget *parent)
    : QWidget(parent)
    , m_console(session)
    , m_hint(named(new TextLabel(this), "consoleHint", "muted"))
    , m_output(named(new QPlainTextEdit(this), "consoleOutput"))
    , m_prompt(named(new QLabel(this), "consolePrompt"))
    , m_field(named(new CommandField(m_console, this), "consoleField"))
{
    setObjectName(QStringLiteral("consoleDrawer"));
    setAttribute(Qt::WA_StyledBackground);
    const QFont fixed = QFontDatabase::systemFont(QFontDatabase::FixedFont);
    for (QWidget *widget : std::initializer_list<QWidget *>{m_output, m_prompt, m_field})
        widget->setFont(fixed);
    m_hint->setElideMode(Qt::ElideRight);
    m_output->setAccessibleName(tr("Output of the console"));
    m_output->setReadOnly(true);
    m_output->setUndoRedoEnabled(false);
    m_output->setTextInteractionFlags(Qt::TextSelectableByMouse | Qt::TextSelectableByKeyboard);
    m_output->setWordWrapMode(QTextOption::WrapAnywhere);
    m_output->setFrameShape(QFrame::NoFrame);
    m_output->setMinimumHeight(2 * m_output->fontMetrics().height());
    m_output->document()->setDocumentMargin(0);
    new ToneColours(m_output->document());
    QToolButton *clearTool =
        newTool("consoleClear", icon("delete", Tone::Muted), tr("Clear the output"), this);
    QToolButton *closeTool =
        newTool("consoleClose", icon("close", Tone::Muted), tr("Close the console"), this);
    fillBox(new QVBoxLayout(this), {space::kMedium, space::kSmall, space::kMedium, space::kSmall},
            space::kTiny,
            {{m_output, 1},
             m_hint,
             fillBox(new QHBoxLayout, {}, space::kSmall,
                     {m_prompt, {m_field, 1}, clearTool, closeTool})});

    connect(clearTool, &QToolButton::clicked, m_output, &QPlainTextEdit::clear);
    connect(closeTool, &QToolButton::clicked, this, &ConsoleDrawer::toggle);
    connect(m_field, &QPlainTextEdit::textChanged, this, &ConsoleDrawer::refresh);
    connect(m_field, &CommandField::choicesFound, m_hint, &TextLabel::setFullText);
    connect(&m_console, &Console::printed, this, &ConsoleDrawer::print);
    connect(&m_console, &Console::cleared, m_output, &QPlainTextEdit::clear);
    connect(&m_console, &Console::changed, this, &ConsoleDrawer::refresh);
    connect(&m_console, &Console::flushRequested, this, &ConsoleDrawer::askToFlush);
    connect(m_field, &QPlainTextEdit::textChanged, this, [this] {
        if (m_field->text().size() == 1) // The window may have connected to another cluster.
            m_console.loadCommands();
    });
    refresh();
    hide();
}

void ConsoleDrawer::setHistoryFile(const QString &path)
{
    m_field->history().setFile(path);
}

QSize ConsoleDrawer::sizeHint() const
{
    return {QWidget::sizeHint().width(), kConsoleHeight};
}

void ConsoleDrawer::toggle()
{
    setVisible(isHidden());
    if (isHidden())
        return;
    m_field->setFocus();
    m_console.loadCommands();
}

void ConsoleDrawer::print(const QString &text, Tone tone)
{
    QTextDocument *const document = m_output->document();
    QTextBlockFormat format;
    format.setProperty(kToneProperty, static_cast<int>(tone));
    QTextCursor cursor(document);
    cursor.beginEditBlock();
    cursor.movePosition(QTextCursor::End);
    if (document->isEmpty())
        cursor.setBlockFormat(format);
    else
        cursor.insertBlock(format);
    cursor.insertText(text);
    cursor.endEditBlock();
    if (const int excess = document->characterCount() - kConsoleCharactersMax; excess > 0) {
        cursor.setPosition(document->findBlock(excess).position());
        cursor.movePosition(QTextCursor::Start, QTextCursor::KeepAnchor);
        cursor.removeSelectedText();
    }
    m_output->moveCursor(QTextCursor::End);
}

void ConsoleDrawer::refresh()
{
    m_prompt->setText(m_console.prompt());
    m_hint->setFullText(m_console.isBusy() ? tr("Waiting for the reply…")
                                           : m_console.hintFor(m_field->text().section(u'\n', -1)));
}

void ConsoleDrawer::askToFlush(std::optional<int> database, const std::function<void()> &proceed)
{
    const QString title = database ? tr("Delete all keys of Redis database %1?").arg(*database)
                                   : tr("Delete all keys of all Redis databases?");
    ask(this, {Tone::Bad,
               title,
               tr("This deletes them in the cluster “%1”. It cannot be undone.").arg(m_clusterName),
               {{tr("Delete all keys"), Question::Kind::Destructive, proceed},
                {tr("Cancel"), Question::Kind::Plain,
                 [this] { print(tr("Cancelled. Nothing was deleted."), Tone::Muted); }}}});
}

void ConsoleDrawer::keyPressEvent(QKeyEvent *event)
{
    if (event->key() == Qt::Key_Escape)
        hide();
    else
        QWidget::keyPressEvent(event);
}

void ConsoleDrawer::changeEvent(QEvent *event)
{
    if (event->type() == QEvent::PaletteChange) {
        for (QSyntaxHighlighter *colours : findChildren<QSyntaxHighlighter *>())
            colours->rehighlight();
    }
    QWidget::changeEvent(event);
}

} // namespace dynakv::admin
