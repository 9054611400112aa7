// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/difference_view.h"

#include "admin-gui/values/display/value_view.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "shared/client/history.h"
#include "shared/text/line_diff.h"

namespace dynakv::admin {

QString comparedTextOf(const client::Value &value)
{
    const auto text =
        value.bytes.size() > kComparedBytesMax ? std::nullopt : client::comparableText(value);
    return text ? QString::fromUtf8(text->left(2 * kComparedBytesMax))
                : tr("(%1 of data)").arg(displaySize(value.bytes.size()));
}

ValueEditor *newDifferenceView(const char *objectName, QWidget *parent)
{
    auto *view = named(new ValueEditor(parent), objectName);
    view->setReadOnly(true);
    view->setSyntax(Syntax::Plain);
    view->setAccessibleName(tr("Difference"));
    return view;
}

void showDifference(ValueEditor &view, const QString &before, const QString &after)
{
    constexpr int kTintedLinesMax = 1000;
    const auto linesIn = [](const QString &text) {
        QByteArrayList lines;
        if (!text.isEmpty())
            for (const QString &line : text.split(u'\n'))
                lines += ' ' + line.left(kLineBytesMax).toUtf8().replace('\r', "");
        return lines;
    };
    const QByteArrayList lines = text::markedLines(linesIn(before), linesIn(after));
    view.setPlainText(toEditorText(lines.join('\n')));
    QMap<int, Tone> tints;
    for (int i = 0; i < lines.size() && tints.size() < kTintedLinesMax; ++i)
        if (!lines[i].startsWith(' '))
            tints[i] = lines[i].startsWith('+') ? Tone::Good : Tone::Bad;
    view.tintLines(tints);
    if (!tints.isEmpty())
        view.goTo(tints.firstKey() + 1, 1);
}

} // namespace dynakv::admin
