// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/collection.h"

#include <QWidget>

namespace dynakv::admin {

class TextLabel;
class ValueEditor;

/// Shows the selected row of a table in full, with JSON laid out. It appears with the first one.
class RowInspector final : public QWidget
{
    Q_OBJECT

public:
    explicit RowInspector(QWidget *parent);

    /// \a entry can be null.
    void showRow(const text::Collection::Entry *entry, text::Collection::Kind kind);

private:
    TextLabel *m_title;
    ValueEditor *m_text;
    QByteArray m_shown;
};

} // namespace dynakv::admin
