// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/connect_page.h"

#include "admin-gui/connection/connection_dialog.h"
#include "admin-gui/connection/sample_cluster.h"
#include "admin-gui/widgets/cluster_colour.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/question_dialog.h"

#include <QLabel>
#include <QDir>
#include <QFileInfo>
#include <QLineEdit>
#include <QPushButton>
#include <QToolButton>

namespace dynakv::admin {

constexpr int kCardWidth = 460;
constexpr int kMarkSize = 56;

static QString accessPathOf(const QString &typed)
{
    const QString path = typed.trimmed();
    return path.startsWith(QLatin1String("~/")) || path.startsWith(QLatin1String("~\\"))
               ? QDir::homePath() + path.sliced(1)
               : path;
}

ConnectPage::ConnectPage(QWidget *parent)
    : QScrollArea(parent)
    , m_address(named(new QLineEdit(this), "connectAddress"))
    , m_accessFile(named(new QLineEdit(this), "connectAccessFile"))
    , m_browse(new QPushButton(tr("Choose…"), this))
    , m_connect(named(new QPushButton(this), "connectButton", "primary"))
    , m_message(named(newHelpLabel({}, this), "connectMessage"))
    , m_list(new QWidget(this))
    , m_sample(
          named(new QPushButton(icon("cluster"), tr("Start a cl&uster on this computer"), this),
                "startSample"))
    , m_install(newField("installCommand", tr("The command that installs dynakvd"), this))
    , m_sampleHelp(named(newHelpLabel({}, this), "sampleHelp", "muted"))
{
    setObjectName(QStringLiteral("connectPage"));
    auto *mark = new QLabel(this);
    mark->setPixmap(applicationIcon().pixmap(QSize(kMarkSize, kMarkSize), devicePixelRatioF()));
    mark->setFixedSize(kMarkSize, kMarkSize);
    auto *help = newHelpLabel(tr("Enter the address of any node. DynaKV Admin finds the other "
                                 "nodes, and switches to one of them if this one fails."),
                              this, "muted");
    m_address->setAccessibleName(tr("Node address"));
    m_address->setPlaceholderText(tr("host:port, for example 127.0.0.1:6660"));
    m_address->setText(QStringLiteral("127.0.0.1:6660"));
    m_accessFile->setAccessibleName(tr("File with the cluster secret or a token"));
    m_accessFile->setPlaceholderText(tr("only for a protected cluster"));
    m_browse->setAutoDefault(false);
    m_install->setText(SampleCluster::installCommand());
    m_install->setReadOnly(true);
    checkForDaemon();

    auto *card = setRole(new QFrame(this), "card");
    card->setFixedWidth(kCardWidth);
    fillBox(new QVBoxLayout(card), {32, 32, 32, 28}, space::kSmall,
            {mark, gap(space::kSmall), newHelpLabel(tr("Connect to a cluster"), this, "heading"),
             m_list, help, gap(space::kMedium), newFieldLabel(tr("Node &address"), m_address),
             m_address, newFieldLabel(tr("Access &file"), m_accessFile),
             fillBox(new QHBoxLayout, {}, space::kSmall, {{m_accessFile, 1}, m_browse}),
             gap(space::kSmall), m_connect, m_message, gap(space::kMedium),
             newHelpLabel(tr("No cluster yet?"), this, "field"), m_sample, m_sampleHelp,
             m_install});
    auto *content = new QWidget(this);
    auto *layout = new QVBoxLayout(content);
    layout->addStretch(2);
    // With Qt::AlignHCenter, texts would get the height that they need at the width of the page.
    auto *row = new QHBoxLayout;
    row->addStretch();
    row->addWidget(card);
    row->addStretch();
    layout->addLayout(row);
    layout->addStretch(3);
    setWidget(content);
    setWidgetResizable(true);
    setFrameShape(QFrame::NoFrame);
    setFocusPolicy(Qt::NoFocus);

    connect(m_connect, &QPushButton::clicked, this, &ConnectPage::submit);
    connect(m_sample, &QPushButton::clicked, this, &ConnectPage::requestSample);
    connect(m_address, &QLineEdit::returnPressed, this, &ConnectPage::submit);
    connect(m_accessFile, &QLineEdit::returnPressed, this, &ConnectPage::submit);
    connect(m_browse, &QPushButton::clicked, this, [this] {
        askForFile(this, m_accessFile->accessibleName(), {},
                   [this](const QString &path) { setAccessFile(path); });
    });
    fillBox(new QVBoxLayout(m_list), {0, space::kSmall, 0, 0}, space::kTiny, {});
    refreshList();
    if (const std::vector<Connection> all = connections::all(); !all.empty()) {
        m_address->setText(all.front().address);
        m_accessFile->setText(all.front().accessFile);
    }
    setBusy(false);
    m_message->hide();
}

void ConnectPage::setAddress(const QString &address)
{
    m_address->setText(address);
}

/// Also sets the address if the file contains one, as files from `dynakv token` do.
void ConnectPage::setAccessFile(const QString &path)
{
    if (path.isEmpty())
        return m_accessFile->clear();
    m_accessFile->setText(
        QFileInfo(accessPathOf(path)).absoluteFilePath()); // It is saved for later starts.
    const auto text = security::readPrivateFile(m_accessFile->text());
    const std::vector<base::Endpoint> nodes =
        text ? client::nodesIn(*text) : std::vector<base::Endpoint>();
    if (!nodes.empty())
        setAddress(QString::fromUtf8(nodes.front().toString()));
}

base::Result<std::shared_ptr<const client::Credentials>> ConnectPage::credentials() const
{
    const QString path = accessPathOf(m_accessFile->text());
    if (path.isEmpty())
        return std::shared_ptr<const client::Credentials>();
    const auto file = client::readAccessFile(path);
    if (!file)
        return file.error();
    return file->credentials;
}

Connection ConnectPage::connectionTo(const base::Endpoint &node) const
{
    return {.address = QString::fromUtf8(node.toString()),
            .accessFile = accessPathOf(m_accessFile->text())};
}

void ConnectPage::setBusy(bool isBusy)
{
    m_isBusy = isBusy;
    m_address->setEnabled(!isBusy);
    m_accessFile->setEnabled(!isBusy);
    m_browse->setEnabled(!isBusy);
    m_list->setEnabled(!isBusy);
    m_sample->setEnabled(!isBusy);
    m_connect->setText(isBusy ? tr("Cancel") : tr("Connect"));
}

bool ConnectPage::checkForDaemon()
{
    const bool isInstalled = !SampleCluster::findDaemon().isEmpty();
    m_sampleHelp->setText(
        isInstalled
            ? tr("Three nodes with sample keys and some traffic. They are removed when you close "
                 "this window.")
            : tr("This needs the server dynakvd. Install it from the folder with the DynaKV "
                 "packages:"));
    m_install->setVisible(!isInstalled);
    return isInstalled;
}

void ConnectPage::requestSample()
{
    if (checkForDaemon()) // The user may have installed it by now.
        return Q_EMIT sampleRequested();
    m_install->setFocus();
    m_install->selectAll();
}

void ConnectPage::showBusy(const QString &text)
{
    setBusy(true);
    setRole(m_message, "muted")->setText(text);
    m_message->show();
}

void ConnectPage::showFailure(const QString &why)
{
    setBusy(false);
    setRole(m_message, "bad")->setText(why);
    m_message->setVisible(!why.isEmpty());
    m_address->setFocus();
    m_address->selectAll();
}

void ConnectPage::submit()
{
    if (m_isBusy) {
        Q_EMIT cancelRequested();
        showFailure({});
        return;
    }
    const auto node = parseNodeAddress(m_address->text());
    if (!node)
        return showFailure(displaySentence(node.error().message));
    Q_EMIT connectRequested(*node);
}

void ConnectPage::refreshList()
{
    while (QLayoutItem *item = m_list->layout()->takeAt(0)) {
        delete item->widget();
        delete item;
    }
    const std::vector<Connection> all = connections::all();
    m_list->setVisible(!all.empty());
    m_list->layout()->addWidget(setRole(new QLabel(tr("Connections"), this), "field"));
    for (const Connection &each : all)
        addRow(each);
}

void ConnectPage::addRow(const Connection &connection)
{
    auto *row = new QWidget(this);
    auto *open = named(
        new QPushButton(clusterIcon(connection.colour),
                        displayConnection(connection).replace(u'&', QLatin1String("&&")), row),
        "savedConnection", "row");
    open->setToolTip(toolTipOf((connection.accessFile + u'\n' + connection.access).trimmed()));
    open->setAutoDefault(false);
    open->setMinimumWidth(0);
    open->setSizePolicy(QSizePolicy::Ignored, QSizePolicy::Fixed);
    QToolButton *edit =
        newTool("editConnection", icon("edit", Tone::Muted), tr("Name, colour and read only"), row);
    edit->setAccessibleName(tr("Edit the connection %1").arg(connection.title()));
    QToolButton *forget =
        newTool("forgetConnection", icon("close", Tone::Muted), tr("Forget this connection"), row);
    forget->setAccessibleName(tr("Forget the connection %1").arg(connection.title()));
    fillBox(new QHBoxLayout(row), {}, space::kTiny, {{open, 1}, edit, forget});
    m_list->layout()->addWidget(row);
    connect(open, &QPushButton::clicked, this, [this, connection] {
        m_address->setText(connection.address);
        m_accessFile->setText(connection.accessFile);
        submit();
    });
    connect(edit, &QToolButton::clicked, this, [this, connection] {
        openConnectionDialog(this, connection, [this](const Connection &changed) {
            connections::remember(changed);
            refreshList();
        });
    });
    connect(
        forget, &QToolButton::clicked, this,
        [this, connection] {
            connections::forget(connection);
            refreshList();
        },
        Qt::QueuedConnection);
}

void ConnectPage::showEvent(QShowEvent *event)
{
    QScrollArea::showEvent(event);
    m_address->setFocus();
    m_address->selectAll();
}

} // namespace dynakv::admin
