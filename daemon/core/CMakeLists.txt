find_path(XXHASH_INCLUDE_DIR xxhash.h REQUIRED)

# Sans-IO: Qt Core for its value types only.
dynakv_library(dynakv_core
    SOURCES
        cluster_counts.h
        cluster_view.h cluster_view.cpp
        coordinator.h
        effect.h effect.cpp
        event.h
        health.h health.cpp
        invariant.h
        key_hash.h key_hash.cpp
        listing.h listing.cpp
        message.h message.cpp
        node.h node.cpp
        node_dials.cpp
        node_events.cpp
        node_heartbeats.cpp
        node_context.h node_impl.h
        node_identity.cpp
        node_links.cpp
        node_membership.cpp
        node_operator.cpp
        node_readiness.cpp
        node_sync.cpp
        purge_bound.h
        random.h
        record.h record.cpp
        record_source.h
        request_memory.h
        requests.h requests.cpp
        state_saver.h state_saver.cpp
        time.h
        turn.h
        update.h
        version.h version.cpp
        write_condition.h

        membership/admission.h membership/admission.cpp
        membership/clock_vote.h membership/clock_vote.cpp
        membership/departure.h membership/departure.cpp
        membership/dialer.h membership/dialer.cpp
        membership/dissemination.h membership/dissemination.cpp
        membership/failure_detector.h membership/failure_detector.cpp
        membership/founding.h membership/founding.cpp
        membership/links.h membership/links.cpp
        membership/liveness.h membership/liveness.cpp
        membership/member.h
        membership/member_table.h membership/member_table.cpp
        membership/own_address.h membership/own_address.cpp
        membership/replacement.h membership/replacement.cpp
        membership/revocations.h membership/revocations.cpp

        placement/layout.h placement/layout.cpp
        placement/layout_writer.h placement/layout_writer.cpp
        placement/mover.h placement/mover.cpp
        placement/placement.h placement/placement.cpp
        placement/planner.h placement/planner.cpp
        placement/room.h placement/room.cpp

        replication/acceptor.h replication/acceptor.cpp
        replication/client_reads.cpp
        replication/client_requests.h replication/client_requests.cpp
        replication/client_routes.cpp
        replication/client_updates.cpp
        replication/client_writes.cpp
        replication/clock_round.h replication/clock_round.cpp
        replication/cluster_memory.h replication/cluster_memory.cpp
        replication/disk_space.h replication/disk_space.cpp
        replication/forwarder.h replication/forwarder.cpp
        replication/hybrid_clock.h replication/hybrid_clock.cpp
        replication/leases.h replication/leases.cpp
        replication/listing_reader.h replication/listing_reader.cpp
        replication/majority_lister.h replication/majority_lister.cpp
        replication/own_memory.h replication/own_memory.cpp
        replication/promises.h replication/promises.cpp
        replication/quorum_reader.h replication/quorum_reader.cpp
        replication/replica_inquiry.h replication/replica_inquiry.cpp
        replication/replicator.h replication/replicator.cpp
        replication/update_judge.h replication/update_judge.cpp
        replication/update_round.h replication/update_round.cpp
        replication/write_waits.h replication/write_waits.cpp

        repair/anti_entropy.h repair/anti_entropy.cpp
        repair/catch_up.h repair/catch_up.cpp
        repair/hinted_handoff.h repair/hinted_handoff.cpp
        repair/purge_watermark.h repair/purge_watermark.cpp
        repair/purger.h repair/purger.cpp
        repair/sync_responder.h repair/sync_responder.cpp
        repair/sync_session.h repair/sync_session.cpp
    LINK dynakv_base Qt6::Core)
target_include_directories(dynakv_core SYSTEM PRIVATE "${XXHASH_INCLUDE_DIR}")
