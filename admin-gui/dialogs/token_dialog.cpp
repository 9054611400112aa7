// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/dialogs/token_dialog.h"

#include "admin-gui/dialogs/question_dialog.h"
#include "admin-gui/models/display_text.h"
#include "admin-gui/session/session.h"
#include "admin-gui/widgets/parts.h"
#include "shared/base/file_system.h"
#include "shared/client/api.h"

#include <QFormLayout>
#include <QHeaderView>
#include <QLabel>
#include <QLineEdit>
#include <QPushButton>
#include <QRandomGenerator>
#include <QRegularExpressionValidator>
#include <QSettings>
#include <QSpinBox>
#include <QTreeWidget>

namespace dynakv::admin {

static QString displayPrefixes(const security::Rights &rights,
                               const std::vector<QByteArray> &prefixes)
{
    if (rights.isUnlimited)
        return TokenDialog::tr("Unlimited");
    QStringList texts;
    for (const QByteArray &prefix : prefixes)
        texts += displayKey(prefix + '*');
    return texts.join(QLatin1String(", "));
}

/// Splits a list with commas. A comma in a prefix is written `\x2C`.
static std::vector<QByteArray> prefixesIn(const QLineEdit *field)
{
    std::vector<QByteArray> prefixes;
    for (const QString &part : field->text().split(u',')) {
        const QByteArray text = keyFromDisplay(part.trimmed()).value_or("").left(1024);
        if (!text.isEmpty())
            prefixes.push_back(text.chopped(text.endsWith('*') ? 1 : 0));
    }
    return prefixes;
}

/// Returns what is still open after a \a revocation. Empty if all nodes have stored it.
static QString warningOf(const client::Revocation &revocation)
{
    QStringList parts;
    if (!revocation.detail.isEmpty())
        parts += displaySentence(revocation.detail);
    if (!revocation.notReached.isEmpty())
        parts += TokenDialog::tr("These nodes accept it until they are connected again: %1. If one "
                                 "of them runs, choose its address at the top right of the "
                                 "window, and revoke the token again.")
                     .arg(displayKey(revocation.notReached.join(", ")));
    return parts.join(u' ');
}

TokenDialog::TokenDialog(Session &session, const QString &accessFile, QWidget *parent)
    : QDialog(parent)
    , m_session(session)
    , m_setting(QString::fromUtf8("tokens/" + session.status().clusterId.toPercentEncoding()))
    , m_list(newList("tokenList",
                     {tr("Token"), tr("May read"), tr("May write"), tr("Valid until"),
                      tr("For this key"), tr("Name")},
                     this))
    , m_key(newField("tokenKey", tr("Type a key to see what each token may do with it"), this))
{
    setAttribute(Qt::WA_DeleteOnClose);
    setWindowTitle(tr("Tokens"));
    m_list->header()->moveSection(m_list->columnCount() - 1, 0);
    m_list->header()->setDefaultSectionSize(130);
    const auto button = [this](const char *name, const QString &text, bool isEnabled, auto run) {
        auto *result = named(new QPushButton(text, this), name);
        result->setAutoDefault(false);
        result->setEnabled(isEnabled);
        connect(result, &QPushButton::clicked, this, run);
        return result;
    };
    const auto add = [this](const QString &path) {
        const auto file = client::readAccessFile(path);
        if (file && file->secrets.empty())
            return remember(*file->credentials->rights);
        showText(this, tr("The file has no valid token"),
                 file ? path : displaySentence(file.error().message));
    };
    const auto own = accessFile.isEmpty() ? base::Error() : client::readAccessFile(accessFile);
    const bool mayChange = own && session.rights().isUnlimited;
    const QString help = tr("Tokens that were created or opened here, and all revoked ones. To "
                            "create one, connect with the secret of a protected cluster.");
    fillBox(new QVBoxLayout(this), kDialogMargins, space::kSmall,
            {newHelpLabel(help, this, "muted"), m_key, m_list,
             fillBox(new QHBoxLayout, {}, space::kSmall,
                     {button("tokenCreate", tr("&Create…"), mayChange && !own->secrets.empty(),
                             [this, own] { createToken(own->secrets); }),
                      button("tokenOpen", tr("&Open file…"), true,
                             [this, add] { askForFile(this, tr("Access file"), {}, add); }),
                      button("tokenRevoke", tr("&Revoke…"), mayChange, &TokenDialog::revoke),
                      spring()})});
    connect(m_key, &QLineEdit::textChanged, this, &TokenDialog::refresh);
    resize(880, 400);
    refresh();
}

void TokenDialog::createToken(const security::ClusterSecrets &secrets)
{
    auto *form = new QFormLayout(new QWidget);
    QLineEdit *read = newField("tokenRead", tr("config/, flags/ or * for all keys"), nullptr);
    QLineEdit *write = newField("tokenWrite", read->placeholderText(), nullptr);
    QLineEdit *name = newField("tokenName", tr("Who uses it (default: the file name)"), nullptr);
    auto *days = new QSpinBox;
    days->setRange(1, 3650);
    days->setValue(90);
    form->addRow(tr("May &read"), read);
    form->addRow(tr("May &write"), write);
    form->addRow(tr("&Days valid"), days);
    form->addRow(tr("&Name"), name);
    form->parentWidget()->setFocusProxy(read);
    const auto check = [=](const Question::Verdict &verdict) {
        const bool isEmpty = prefixesIn(read).empty() && prefixesIn(write).empty();
        const bool isNameBad =
            !name->text().isEmpty() && !security::isNewTokenName(name->text().toUtf8());
        verdict(isEmpty     ? tr("Type a prefix to read or to write.")
                : isNameBad ? tr("A name has at most 32 bytes, and is not “secret”.")
                            : QString());
    };
    const Question question{Tone::Accent,
                            tr("Create a token"),
                            tr("It is saved as an access file."),
                            {{tr("Save…"), Question::Kind::Main}},
                            form->parentWidget(),
                            check};
    confirm(this, question, [=, this] {
        const security::Rights typed{.id = QRandomGenerator::system()->generate64() | 1,
                                     .readPrefixes = prefixesIn(read),
                                     .writePrefixes = prefixesIn(write),
                                     .untilSeconds = m_session.status().timeMs / 1000 +
                                                     days->value() * qint64(86'400),
                                     .name = name->text().toUtf8(),
                                     .issuedSeconds = m_session.status().timeMs / 1000};
        askForFile(
            this, tr("Access file"), QStringLiteral("new.access"), [=, this](const QString &path) {
                security::Rights rights = typed;
                if (rights.name.isEmpty())
                    rights.name = security::tokenNameFor(path);
                const QByteArray text = client::accessText(secrets, issueToken(secrets[0], rights),
                                                           m_session.client()->nodes().all());
                if (const auto saved = base::writeFile(base::realFileSystem(), path, text); !saved)
                    return showText(this, tr("Not saved"), displaySentence(saved.error().message));
                remember(rights);
            });
    });
}

/// Signs the rights with a random secret, so that the settings contain nothing that gives access.
void TokenDialog::remember(const security::Rights &rights)
{
    QVariantMap known = QSettings().value(m_setting).toMap();
    known[displayKey(security::tokenIdText(rights.id))] =
        issueToken(security::ClusterSecret::generate(), rights);
    QSettings().setValue(m_setting, known);
    refresh();
}

void TokenDialog::revoke()
{
    QLineEdit *field = newField("tokenId", tr("Token ID: 16 hexadecimal digits"), nullptr);
    field->setValidator(
        new QRegularExpressionValidator(QRegularExpression(QStringLiteral("[0-9a-f]{16}")), field));
    field->setText(m_list->currentIndex().siblingAtColumn(0).data().toString());
    const Question question{Tone::Bad,
                            tr("Revoke this token?"),
                            tr("Nodes refuse the token as soon as they learn of this."),
                            {{tr("Revoke"), Question::Kind::Destructive}},
                            field};
    confirm(this, question, [this, field] {
        const auto rights =
            security::readToken(QSettings().value(m_setting).toMap()[field->text()].toByteArray());
        const client::Request request = client::revokeRequest(
            field->text().toUtf8(), rights ? std::optional(rights->untilSeconds) : std::nullopt);
        m_session.client()->send(request, client::readRevocation, this, [this](const auto &end) {
            if (!end.ok())
                showText(this, tr("Revoking failed"), displaySentence(end.failure.message));
            else if (const QString warning = warningOf(*end.value); !warning.isEmpty())
                showText(this, tr("The token may still work"), warning);
            refresh();
        });
    });
}

void TokenDialog::refresh()
{
    m_session.client()->send(
        client::revokedTokensRequest(), client::readRevokedTokens, this,
        [this](const auto &revoked) {
            m_list->clear();
            if (!revoked.ok())
                return m_list->addTopLevelItem(
                    new QTreeWidgetItem({displaySentence(revoked.failure.message)}));
            QVariantMap tokens = QSettings().value(m_setting).toMap();
            for (const auto &[id, untilSeconds] : *revoked.value)
                tokens[QString::fromUtf8(id)] = {};
            const QByteArray key = keyFromDisplay(m_key->text()).value_or("");
            for (const QString &id : tokens.keys()) {
                const auto rights = security::readToken(tokens[id].toByteArray());
                const bool isValid =
                    rights && rights->untilSeconds > m_session.status().timeMs / 1000;
                const QString may = isValid && rights->mayWrite(key)  ? tr("Read and write")
                                    : isValid && rights->mayRead(key) ? tr("Read only")
                                                                      : tr("No access");
                new QTreeWidgetItem(
                    m_list,
                    {id, rights ? displayPrefixes(*rights, rights->readPrefixes) : QString(),
                     rights ? displayPrefixes(*rights, rights->writePrefixes) : QString(),
                     rights ? displayTime(rights->untilSeconds * 1000) : tr("Revoked"),
                     key.isEmpty() ? QString() : may,
                     rights ? displayKey(rights->name) : QString()});
            }
        });
}

} // namespace dynakv::admin
