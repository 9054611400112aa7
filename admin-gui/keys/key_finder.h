// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/keys/folder_model.h"
#include "admin-gui/keys/key_model.h"
#include "admin-gui/keys/place_keys.h"
#include "admin-gui/keys/sorted_keys.h"

#include <set>

namespace dynakv::admin {

/// The state of the list of keys: what the user looks for, which of three models has the rows, and
/// why there are none. Only that one model has rows and sends requests.
class KeyFinder final : public QObject
{
    Q_OBJECT
public:
    enum class Form : quint8 { List, Folders, Sorted };
    /// What to show in place of the rows.
    struct Notice
    {
        enum class Action : quint8 { None, Retry, Create, History, Elsewhere };

        const char *icon = nullptr;
        QString title = {};
        QString text = {};
        Action action = Action::None;
    };

    /// Borrows \a source, which must outlive this object.
    explicit KeyFinder(KeySource &source);

    /// Begins a connection. There are no rows until find().
    void start();
    void stop();
    [[nodiscard]] bool isConnected() const { return m_isConnected; }

    /// Lists the keys of \a filter and of kind(), in folders if there is a \a delimiter and it is
    /// no search. If no name begins with a plain text, looks for it anywhere in the names.
    void find(const KeyFilter &filter, const QByteArray &delimiter);
    /// Sets the kind for the next find(), which drops it if its place has no such kind.
    void setKind(std::optional<KeyKind> kind) { m_kind = kind; }
    [[nodiscard]] std::optional<KeyKind> kind() const { return m_kind; }
    void searchInNames();
    void searchInValues();
    /// Sorts the rows, or only the keys of \a folder, by \a column. A second call reverses the
    /// order. Returns false for a third one, which changes nothing.
    bool sortBy(KeyRows::Column column, const std::optional<QByteArray> &folder);
    /// Goes back to the rows from before the sorting.
    void endSort();
    /// Repeats a search or a sorting. Returns false if the rows are neither.
    bool repeat();
    /// While the responses are stale, an empty list does not prove that there are no keys.
    void setStale(bool isStale) { m_isStale = isStale; }
    /// Names a deleted key in the notice, if \a typedKey is still that of the filter.
    void setDeletedKey(const QByteArray &typedKey, const QByteArray &key, const QString &when);

    /// Returns the filter of the last find().
    [[nodiscard]] const KeyFilter &typed() const { return m_typed; }
    /// Returns what the rows have in common.
    [[nodiscard]] const KeySelector &selector() const;
    [[nodiscard]] Form form() const { return m_form; }
    [[nodiscard]] KeyRows &rows() const { return *m_rows; }
    [[nodiscard]] KeyModel &list() { return m_list; }
    [[nodiscard]] FolderModel &folders() { return m_folders; }
    [[nodiscard]] SortedKeys &sorted() { return m_sorted; }
    [[nodiscard]] PlaceKeys &source() { return m_source; }
    /// Returns why the last request has failed. Empty if it has not.
    [[nodiscard]] const QString &failure() const { return m_failure; }
    [[nodiscard]] const QByteArray &deletedKey() const { return m_deletedKey; }
    /// Returns where the typed name was found, if this place does not have it.
    [[nodiscard]] const std::set<Place> &otherPlaces() const { return m_otherPlaces; }
    /// Returns whether it is known that there are no rows.
    [[nodiscard]] bool hasFoundNothing() const;
    /// Returns nothing if there are rows, or if they may still come.
    [[nodiscard]] std::optional<Notice> notice() const;

Q_SIGNALS:
    void changed();
    /// No name contains the text of the filter. Emitted once for each search.
    void nothingFound(const QByteArray &typedKey);

private:
    void show(const KeySelector &selector);
    void use(Form form, KeyRows &rows);
    void handleProgress();
    void lookElsewhere();
    void lookIn(const KeyFilter &filter, const QByteArray &after, int pagesLeft);
    [[nodiscard]] Notice noticeWithoutMatches() const;

    PlaceKeys m_source;
    KeyModel m_list;
    FolderModel m_folders;
    SortedKeys m_sorted;
    KeyRows *m_rows = &m_list;
    Form m_form = Form::List;
    KeyFilter m_typed;
    std::optional<KeyKind> m_kind;
    KeySelector m_selector; ///< It stays the same during a sorting.
    QByteArray m_delimiter; ///< Empty for a list.
    QString m_failure;
    QByteArray m_deletedKey; ///< A key of the history that matches the filter.
    QString m_deletedWhen;
    std::unique_ptr<QObject> m_looking; ///< The context of the requests for other places.
    std::set<Place> m_otherPlaces;
    bool m_isConnected = false;
    bool m_isStale = false;
    bool m_maySearch = false; ///< Search for the typed text if no name begins with it.
    bool m_hasAskedHistory = false;
};

} // namespace dynakv::admin
