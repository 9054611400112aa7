find_path(XXHASH_INCLUDE_DIR xxhash.h REQUIRED)

# Sans-IO: Qt Core for its value types only.
find_package(absl REQUIRED)
dynakv_library(dynakv_core
    SOURCES
        data/cache.h data/cache.cpp
        data/cluster_counts.h
        data/cluster_view.h data/cluster_view.cpp
        data/draft.h data/draft.cpp
        data/effect.h data/effect.cpp
        data/erased_keys.h
        data/event.h
        data/feature_level.h
        data/history.h data/history.cpp
        data/hybrid_clock.h data/hybrid_clock.cpp
        data/invariant.h
        data/kept_records.h data/kept_records.cpp
        data/key_hash.h data/key_hash.cpp
        data/layout.h data/layout.cpp
        data/listing.h data/listing.cpp
        data/lock.h data/lock.cpp
        data/member.h
        data/message.h data/message.cpp
        data/node_config.h
        data/pages.h data/pages.cpp
        data/prefix_rules.h
        data/purge_bound.h
        data/random.h
        data/record.h data/record.cpp
        data/record_source.h
        data/request_limit.h
        data/request_memory.h
        data/requests.h data/requests.cpp
        data/snapshot_id.h
        data/table_view.h data/table_view.cpp
        data/time.h
        data/tombstone_marks.h
        data/transaction.h
        data/turn.h
        data/update.h
        data/version.h data/version.cpp
        data/view_page.h data/view_page.cpp
        data/write_condition.h
        state/clock_vote.h state/clock_vote.cpp
        state/dialer.h state/dialer.cpp
        state/disk_space.h state/disk_space.cpp
        state/failure_detector.h state/failure_detector.cpp
        state/links.h state/links.cpp
        state/member_table.h state/member_table.cpp
        state/node_context.h
        state/own_memory.h state/own_memory.cpp
        state/placement.h state/placement.cpp
        state/promises.h state/promises.cpp
        state/state_saver.h state/state_saver.cpp
        membership/admission.h membership/admission.cpp
        membership/dissemination.h membership/dissemination.cpp
        membership/feature_levels.h membership/feature_levels.cpp
        membership/founding.h membership/founding.cpp
        membership/liveness.h membership/liveness.cpp
        membership/own_address.h membership/own_address.cpp
        membership/replacement.h membership/replacement.cpp
        membership/revocations.h membership/revocations.cpp
        replication/voting/homes.h replication/voting/homes.cpp
        replication/voting/leases.h replication/voting/leases.cpp
        replication/voting/voters.h replication/voting/voters.cpp
        replication/voting/write_route.h
        replication/replica/acceptor.h replication/replica/acceptor.cpp
        replication/replica/compaction_inquiry.h replication/replica/compaction_inquiry.cpp
        replication/replica/outbox.h
        replication/replica/replica_inquiry.h replication/replica/replica_inquiry.cpp
        replication/writes/clock_round.h replication/writes/clock_round.cpp
        replication/writes/cluster_memory.h replication/writes/cluster_memory.cpp
        replication/writes/hinted_handoff.h replication/writes/hinted_handoff.cpp
        replication/writes/history_writer.h replication/writes/history_writer.cpp
        replication/writes/joined_writes.h replication/writes/joined_writes.cpp
        replication/writes/replicator.h replication/writes/replicator.cpp
        replication/writes/write_coordinator.h replication/writes/write_coordinator.cpp
        replication/writes/write_gate.h replication/writes/write_gate.cpp
        replication/reads/quorum_reader.h replication/reads/quorum_reader.cpp
        replication/reads/read_coordinator.h replication/reads/read_coordinator.cpp
        replication/updates/plain_write_order.h replication/updates/plain_write_order.cpp
        replication/updates/slot.cpp
        replication/updates/step.h replication/updates/step.cpp
        replication/updates/turn_line.h
        replication/updates/update_judge.h replication/updates/update_judge.cpp
        replication/updates/update_lanes.cpp
        replication/updates/update_round.h replication/updates/update_round.cpp
        replication/lists/clock_cut.h replication/lists/clock_cut.cpp
        replication/lists/list_coordinator.h replication/lists/list_coordinator.cpp
        replication/lists/listing_reader.h replication/lists/listing_reader.cpp
        replication/lists/majority_lister.h replication/lists/majority_lister.cpp
        replication/lists/write_waits.h replication/lists/write_waits.cpp
        replication/snapshots/snapshot_opener.h replication/snapshots/snapshot_opener.cpp
        replication/snapshots/view_holder.h replication/snapshots/view_holder.cpp
        replication/transactions/attempts.cpp
        replication/transactions/committing.cpp
        replication/transactions/joining.cpp
        replication/transactions/lock_settler.h replication/transactions/lock_settler.cpp
        replication/transactions/locking.cpp
        replication/transactions/page_sweeper.h replication/transactions/page_sweeper.cpp
        replication/transactions/reading.cpp
        replication/transactions/slot_pool.h replication/transactions/slot_pool.cpp
        replication/transactions/step_sender.h replication/transactions/step_sender.cpp
        replication/transactions/transactions.h replication/transactions/transactions.cpp
        replication/transactions/workspace.h replication/transactions/workspace.cpp
        replication/routing/forwarder.h replication/routing/forwarder.cpp
        replication/routing/router.h replication/routing/router.cpp
        replication/client_requests.h replication/client_requests.cpp
        repair/anti_entropy.h repair/anti_entropy.cpp
        repair/catch_up.h repair/catch_up.cpp
        repair/doubts.h repair/doubts.cpp
        repair/evictor.h repair/evictor.cpp
        repair/fence.h repair/fence.cpp
        repair/purge_watermark.h repair/purge_watermark.cpp
        repair/purger.h repair/purger.cpp
        repair/retiring.h repair/retiring.cpp
        repair/early_purge.h repair/early_purge.cpp
        repair/sickness.h repair/sickness.cpp
        repair/sync_responder.h repair/sync_responder.cpp
        repair/sync_session.h repair/sync_session.cpp
        placement/capacity.h placement/capacity.cpp
        placement/departure.h placement/departure.cpp
        placement/layout_writer.h placement/layout_writer.cpp
        placement/mover.h placement/mover.cpp
        placement/planner.h placement/planner.cpp
        control/clocks.h control/clocks.cpp
        control/connections.h control/connections.cpp
        control/controller.h
        control/dials.h control/dials.cpp
        control/disk_watch.h control/disk_watch.cpp
        control/handshake.h control/handshake.cpp
        control/health.h control/health.cpp
        control/heartbeats.h control/heartbeats.cpp
        control/identity.h control/identity.cpp
        control/operator_commands.h control/operator_commands.cpp
        control/own_record.h control/own_record.cpp
        control/parts.h
        control/readiness_judge.h control/readiness_judge.cpp
        control/recovery.h control/recovery.cpp
        control/roster.h control/roster.cpp
        control/sync_scheduler.h control/sync_scheduler.cpp
        control/view_keeper.h control/view_keeper.cpp
        broadcaster.h
        coordinator.h
        node.h node.cpp
        node_events.cpp
        node_impl.h
    LINK dynakv_base Qt6::Core absl::btree)
target_include_directories(dynakv_core SYSTEM PRIVATE "${XXHASH_INCLUDE_DIR}")
