// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>

#include <functional>
#include <optional>

namespace dynakv::transfer {

/// Finds the records in a stream of JSON. They are objects that follow one another, usually one on
/// each line, or the elements of an array, or those of the array `kvs` in an object, as etcd prints
/// them. Follows strings and brackets only, so the caller has to parse what it gets.
///
/// Keeps one object in memory, however long a line or an array is.
class JsonObjects
{
public:
    /// Returns up to \a bytesMax of the next bytes, or none at the end. Can block.
    using Source = std::function<base::Result<QByteArray>(qint64 bytesMax)>;

    /// Without \a readsEtcd, `kvs` is a name like any other.
    JsonObjects(Source source, qsizetype objectBytesMax, bool readsEtcd = true)
        : m_source(std::move(source))
        , m_objectBytesMax(objectBytesMax)
        , m_readsEtcd(readsEtcd)
    {
    }

    /// Returns the next object, which is valid until the next call, or nothing at the end. Invalid
    /// if there is other text between objects, if an object is too long, or if the end is missing.
    base::Result<std::optional<QByteArrayView>> next();
    /// Returns whether next() has to read from the source.
    [[nodiscard]] bool mayBlock() { return !scan(); }
    /// Returns the line in which the last object of next() began, or the line of its error.
    [[nodiscard]] qint64 line() const { return m_objectLine; }

private:
    bool scan();
    void take(char c);
    void open(char bracket);
    void close();
    void refuse(const char *why);
    [[nodiscard]] bool isAfterName(QByteArrayView name) const;
    base::Result<void> read();

    Source m_source;
    qsizetype m_objectBytesMax;
    bool m_readsEtcd;
    QByteArray m_buffer = {};
    QByteArray m_afterKeys = {}; ///< The text after the last `kvs`, without spaces.
    qsizetype m_at = 0;          ///< The first byte of m_buffer that was not scanned.
    qsizetype m_begin = -1;      ///< Start of the open object in m_buffer; -1 outside of objects.
    qint64 m_line = 1;
    qint64 m_objectLine = 1;
    int m_depth = 0;       ///< Number of open brackets.
    int m_objectDepth = 0; ///< The depth at which records begin; -1 after `kvs`.
    bool m_isInString = false;
    bool m_isEscaped = false;
    bool m_isFound = false;    ///< m_begin to m_at is a whole object.
    bool m_isReturned = false; ///< next() has returned it.
    bool m_isEmpty = true;     ///< There was no bracket yet.
    bool m_isOver = false;
    const char *m_fault = nullptr;
};

} // namespace dynakv::transfer
