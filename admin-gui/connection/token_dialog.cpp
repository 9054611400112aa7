// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/token_dialog.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/question_dialog.h"
#include "shared/base/file_system.h"
#include "shared/client/api.h"
#include "shared/client/redis_port.h"

#include <QClipboard>
#include <QComboBox>
#include <QFormLayout>
#include <QGuiApplication>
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
        texts += displayNameAndPlace(prefix + '*');
    return texts.join(QLatin1String(", "));
}

static QComboBox *newTokenPlaceBox(const char *objectName, const Place &chosen)
{
    auto *box = named(new QComboBox, objectName);
    box->setAccessibleName(TokenDialog::tr("Place of the keys"));
    for (const Place &place : Place::all())
        box->addItem(place.title(), place.prefix());
    box->setCurrentText(chosen.title());
    return box;
}

static Place tokenPlaceIn(const QComboBox *box)
{
    return Place::of(box->currentData().toByteArray());
}

/// Returns the Redis database for the URL of a token: the \a preferred one if the \a rights reach
/// into it, or else the first one that they reach.
static std::optional<int> databaseFor(const security::Rights &rights, const Place &preferred)
{
    std::vector<Place> places = Place::all();
    places.insert(places.begin(), preferred);
    for (const Place &place : places) {
        const auto isInside = [&place](const QByteArray &prefix) { return place.contains(prefix); };
        if (place.isDatabase() &&
            (rights.mayRead(place.prefix()) || std::ranges::any_of(rights.readPrefixes, isInside) ||
             std::ranges::any_of(rights.writePrefixes, isInside)))
            return place.database();
    }
    return std::nullopt;
}

/// Splits a list with commas into the prefixes of keys in \a place. A comma in a prefix is written
/// `\x2C`.
static std::vector<QByteArray> prefixesIn(const QLineEdit *field, const Place &place)
{
    std::vector<QByteArray> prefixes;
    for (const QString &part : field->text().split(u',')) {
        const QByteArray text = keyFromDisplay(part.trimmed()).value_or("").left(1024);
        if (!text.isEmpty())
            prefixes.push_back(place.keyOf(text.chopped(text.endsWith('*') ? 1 : 0)));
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
    , m_place(newTokenPlaceBox("tokenKeyPlace", session.place()))
    , m_key(newField("tokenKey", tr("Type a key to see what each token may do with it"), this))
    , m_note(named(newHelpLabel({}, this), "tokenNote", "muted"))
{
    setAttribute(Qt::WA_DeleteOnClose);
    setWindowTitle(tr("Tokens"));
    m_list->header()->moveSection(m_list->columnCount() - 1, 0);
    m_list->header()->setSectionResizeMode(QHeaderView::ResizeToContents);
    for (const int column : {1, 2}) // The prefixes.
        m_list->header()->setSectionResizeMode(column, QHeaderView::Stretch);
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
            return remember(*file->credentials->rights, file->credentials->token);
        showText(this, tr("The file has no valid token"),
                 file ? path : displaySentence(file.error().message));
    };
    const auto own = accessFile.isEmpty() ? base::Error() : client::readAccessFile(accessFile);
    const bool mayChange = own && session.rights().isUnlimited;
    const QString help = tr("Tokens that were created or opened here, and all revoked ones. To "
                            "create one, connect with the secret of a protected cluster.");
    m_copyToken = button("tokenCopy", tr("Copy &token"), false, &TokenDialog::copyToken);
    m_copyUrl = button("tokenCopyUrl", tr("Copy Redis &URL"), false, &TokenDialog::copyRedisUrl);
    fillBox(new QVBoxLayout(this), kDialogMargins, space::kSmall,
            {newHelpLabel(help, this, "muted"),
             fillBox(new QHBoxLayout, {}, space::kSmall, {m_place, {m_key, 1}}),
             {m_list, 1},
             m_note,
             fillBox(new QHBoxLayout, {}, space::kSmall,
                     {button("tokenCreate", tr("&Create…"), mayChange && !own->secrets.empty(),
                             [this, own] { createToken(own->secrets); }),
                      button("tokenOpen", tr("&Open file…"), true,
                             [this, add] { askForFile(this, tr("Access file"), {}, add); }),
                      button("tokenRevoke", tr("&Revoke…"), mayChange, &TokenDialog::revoke),
                      spring(), m_copyToken, m_copyUrl})});
    m_key->setFocus();
    connect(m_list, &QTreeWidget::currentItemChanged, this, [this](const QTreeWidgetItem *row) {
        m_selectedId = row ? row->text(0) : QString();
        offerCopies();
    });
    connect(m_place, &QComboBox::currentIndexChanged, this, &TokenDialog::refresh);
    connect(m_key, &QLineEdit::textChanged, this, &TokenDialog::refresh);
    resize(960, 420);
    refresh();
}

void TokenDialog::createToken(const security::ClusterSecrets &secrets)
{
    auto *form = new QFormLayout(new QWidget);
    QComboBox *place = newTokenPlaceBox("tokenPlace", tokenPlaceIn(m_place));
    QLineEdit *read = newField("tokenRead", tr("Prefixes to read"), nullptr);
    QLineEdit *write = newField("tokenWrite", tr("Prefixes to write"), nullptr);
    const auto showExamples = [=] {
        for (QLineEdit *field : {read, write})
            field->setPlaceholderText(tokenPlaceIn(place).isDatabase()
                                          ? tr("sess:, user: or * for the whole database")
                                          : tr("config/, flags/ or * for all keys, Redis too"));
    };
    connect(place, &QComboBox::currentIndexChanged, place, showExamples);
    showExamples();
    QLineEdit *name = newField("tokenName", tr("Who uses it (default: the file name)"), nullptr);
    auto *days = new QSpinBox;
    days->setRange(1, 3650);
    days->setValue(90);
    form->addRow(tr("&Place"), place);
    form->addRow(tr("May &read"), read);
    form->addRow(tr("May &write"), write);
    form->addRow(tr("&Days valid"), days);
    form->addRow(tr("&Name"), name);
    form->parentWidget()->setFocusProxy(read);
    const auto check = [=](const Question::Verdict &verdict) {
        const bool isEmpty = prefixesIn(read, {}).empty() && prefixesIn(write, {}).empty();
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
                                     .readPrefixes = prefixesIn(read, tokenPlaceIn(place)),
                                     .writePrefixes = prefixesIn(write, tokenPlaceIn(place)),
                                     .untilSeconds = m_session.status().timeMs / 1000 +
                                                     days->value() * qint64(86'400),
                                     .name = name->text().toUtf8(),
                                     .issuedSeconds = m_session.status().timeMs / 1000};
        askForFile(
            this, tr("Access file"), QStringLiteral("new.access"), [=, this](const QString &path) {
                security::Rights rights = typed;
                if (rights.name.isEmpty())
                    rights.name = security::tokenNameFor(path);
                const QByteArray token = issueToken(secrets[0], rights);
                const QByteArray text =
                    client::accessText(secrets, token, m_session.client()->nodes().all());
                if (const auto saved = base::writeFile(base::realFileSystem(), path, text); !saved)
                    return showText(this, tr("Not saved"), displaySentence(saved.error().message));
                remember(rights, token);
            });
    });
}

/// Signs the rights with a random secret, so that the settings contain nothing that gives access.
void TokenDialog::remember(const security::Rights &rights, const QByteArray &token)
{
    m_selectedId = displayKey(security::tokenIdText(rights.id));
    m_tokens[m_selectedId] = token;
    QVariantMap known = QSettings().value(m_setting).toMap();
    known[m_selectedId] = issueToken(security::ClusterSecret::generate(), rights);
    QSettings().setValue(m_setting, known);
    refresh();
}

/// Returns an empty text if the token is not known.
QByteArray TokenDialog::selectedToken() const
{
    return m_tokens.value(m_selectedId);
}

void TokenDialog::copyToken()
{
    QGuiApplication::clipboard()->setText(QString::fromUtf8(selectedToken()));
    m_note->setText(tr("Copied. Keep the token as secret as a password."));
}

void TokenDialog::copyRedisUrl()
{
    const auto rights = security::readToken(selectedToken());
    const auto database = rights ? databaseFor(*rights, tokenPlaceIn(m_place)) : std::nullopt;
    const auto address = client::redisAddressOf(m_session.status(), m_session.nodeInUse());
    if (!database)
        return m_note->setText(tr("Not copied. This token has no rights in a Redis database."));
    if (!address)
        return m_note->setText(tr("Not copied. No node was started with --redis-port."));
    QGuiApplication::clipboard()->setText(QString::fromUtf8(
        client::redisUrlOf(*address, selectedToken()) + '/' + QByteArray::number(*database)));
    m_note->setText(tr("Copied the URL of database %1. It contains the token. The client also "
                       "needs the access file as its CA file.")
                        .arg(*database));
}

void TokenDialog::offerCopies()
{
    const bool isKnown = !selectedToken().isEmpty();
    m_copyToken->setEnabled(isKnown);
    m_copyUrl->setEnabled(isKnown);
    m_note->setText(
        isKnown || m_selectedId.isEmpty()
            ? QString()
            : tr("To copy a valid token, open its access file. The window does not store tokens."));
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
        m_session.writes().begin();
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
            const QString selectedId = m_selectedId;
            m_list->clear();
            if (!revoked.ok())
                return m_list->addTopLevelItem(
                    new QTreeWidgetItem({displaySentence(revoked.failure.message)}));
            QVariantMap tokens = QSettings().value(m_setting).toMap();
            for (const auto &[id, untilSeconds] : *revoked.value) {
                tokens[QString::fromUtf8(id)] = {};
                m_tokens.remove(QString::fromUtf8(id));
            }
            const QByteArray name = keyFromDisplay(m_key->text()).value_or("");
            const QByteArray key = tokenPlaceIn(m_place).keyOf(name);
            for (const QString &id : tokens.keys()) {
                const auto rights = security::readToken(tokens[id].toByteArray());
                const bool isValid =
                    rights && rights->untilSeconds > m_session.status().timeMs / 1000;
                const QString may = isValid && rights->mayWrite(key)  ? tr("Read and write")
                                    : isValid && rights->mayRead(key) ? tr("Read only")
                                                                      : tr("No access");
                auto *const row = new QTreeWidgetItem(
                    m_list,
                    {id, rights ? displayPrefixes(*rights, rights->readPrefixes) : QString(),
                     rights ? displayPrefixes(*rights, rights->writePrefixes) : QString(),
                     rights ? displayTime(rights->untilSeconds * 1000) : tr("Revoked"),
                     name.isEmpty() ? QString() : may,
                     rights ? displayKey(rights->name) : QString()});
                for (const int column : {1, 2})
                    row->setToolTip(column, toolTipOf(row->text(column)));
                if (id == selectedId)
                    m_list->setCurrentItem(row);
            }
        });
}

} // namespace dynakv::admin
