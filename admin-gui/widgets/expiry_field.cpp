// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/expiry_field.h"

#include "shared/base/limits.h"

#include <QRegularExpression>
#include <QValidator>

namespace dynakv::admin {

qint64 secondsIn(const QString &text)
{
    const auto parts = QRegularExpression(QStringLiteral(R"(^ *(\d{1,9}) *(\w*) *$)")).match(text);
    const qint64 count = parts.captured(1).toLongLong();
    for (const auto &[unit, factor] :
         {std::pair{"seconds", 1}, {"minutes", 60}, {"hours", 3600}, {"days", 86'400}})
        if (count > 0 && QString::fromLatin1(unit).startsWith(parts.captured(2)))
            return count * factor <= base::limits::kTtlMsMax / 1000 ? count * factor : -1;
    return text == QLatin1String("never") ? 0 : -1;
}

ExpiryField::ExpiryField(QWidget *parent)
    : QLineEdit(QStringLiteral("never"), parent)
{
    // Never says Invalid: Qt would drop the character, and the rest would mean another time.
    struct Validator final : QValidator
    {
        using QValidator::QValidator;
        State validate(QString &typed, int &) const override
        {
            return secondsIn(typed) < 0 ? Intermediate : Acceptable;
        }
    };
    setObjectName(QStringLiteral("ttl"));
    setAccessibleName(tr("Expires after"));
    setValidator(new Validator(this));
}

qint64 ExpiryField::seconds() const
{
    return secondsIn(text());
}

} // namespace dynakv::admin
