// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/transaction.h"

namespace dynakv::bulk {

/// Reads the keys of \a changes and of their \a premise again, and lists the prefix if the plan
/// prunes. A transaction can neither check a listing nor any number of keys.
///
/// It writes nothing, and ends with Done, Conflict or Unavailable. \a done is not called after the
/// end of \a context.
void checkPremise(client::RestClient &client, const std::vector<Change> &changes, Premise premise,
                  QObject *context, std::function<void(const TransactionEnd &)> done);

/// Returns what has to hold of \a premise when \a changes are written.
Premise premiseAfter(const std::vector<Change> &changes, Premise premise);

} // namespace dynakv::bulk
