// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/file_source.h"

#include "shared/base/api/hidden_keys.h"

namespace dynakv::bulk {

Source fileSource(const QString &path, const QByteArray &prefix, transfer::ImportFormat format,
                  const client::SafetyPolicy &policy)
{
    using File = base::Result<std::unique_ptr<transfer::ImportSource>>;
    const auto file =
        std::make_shared<File>(transfer::ImportSource::open(base::realFileSystem(), path, format));
    return [file, prefix, policy](const client::Callback<Page> &done) {
        Page page;
        for (std::size_t i = 0; i < Page::kKeysMax && !page.isFull() && !page.isLast; ++i) {
            auto record = file->has_value() ? file->value()->next() : file->error();
            if (!record)
                return done(failedPage(record.error().message));
            page.isLast = !*record;
            if (!*record || !(*record)->key.startsWith(prefix) ||
                base::api::isHidden((*record)->key))
                continue;
            if (const QByteArray &why = file->value()->whyLeftOut(); !why.isEmpty())
                page.leftOut.emplace_back((*record)->key, why);
            else
                page.add(changeOf(**std::move(record), file->value()->line()));
        }
        const transfer::ExportSequence &read = file->value()->exportSoFar();
        if (const QByteArray objection = policy.objectionTo(read.coverage()); !objection.isEmpty())
            return done(failedPage(objection));
        if (read.isComplete())
            page.restoredPrefix = restoredPrefix(read.header(), read.coverage(), prefix);
        done({std::move(page)});
    };
}

} // namespace dynakv::bulk
