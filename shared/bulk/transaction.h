// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "shared/bulk/premise.h"
#include "shared/client/rest_client.h"

/// Writes the changes of a plan together, so that no reader sees only some of them.
namespace dynakv::bulk {

/// Returns the limit of a transaction at \a featureLevel that \a changes exceed, together with the
/// checks of the unchanged keys of \a premise, as a clause. Empty if there is none.
QByteArray exceededLimit(const std::vector<Change> &changes, qint64 featureLevel,
                         const Premise &premise = {});
/// Returns whether \a changes exceed no limit, and are all of a kind that a transaction can have.
bool fitsIntoTransaction(const std::vector<Change> &changes, qint64 featureLevel,
                         const Premise &premise = {});
/// Returns why several \a changes would not be one transaction, as a clause. Empty if they would.
QByteArray whyInSteps(const std::vector<Change> &changes, const base::api::ClusterStatus &status,
                      const client::SafetyPolicy &policy);

struct TransactionEnd
{
    enum class Kind : quint8 {
        Done,
        Conflict,    ///< Another client has changed the key since it was compared.
        Refused,     ///< The node has refused the change of the key.
        Unavailable, ///< A later attempt may work.
        Unknown,     ///< All keys were changed or none. After each other failure, none was.
        Failed,
    };
    Kind kind = Kind::Done;
    QByteArray why = {};
    QByteArray key = {};
};

/// Writes \a changes if each key is still as Change::before says, and the unchanged keys of
/// \a premise have their versions. \a done is not called after the end of \a context.
void writeTogether(client::RestClient &client, const std::vector<Change> &changes, QObject *context,
                   const std::function<void(const TransactionEnd &)> &done,
                   const Premise &premise = {});

} // namespace dynakv::bulk
