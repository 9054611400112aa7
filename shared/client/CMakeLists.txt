# The REST client, used by DynaKV Admin and by dynakv.
dynakv_library(dynakv_client
    SOURCES
        result.h
        result_reader.h result_reader.cpp
        activity.h activity.cpp
        api.h api.cpp
        call.h call.cpp
        cluster_load.h cluster_load.cpp
        collection_parts.h collection_parts.cpp
        connection_pool.h connection_pool.cpp
        credentials.h credentials.cpp
        dial.h dial.cpp
        event_reader.h event_reader.cpp
        exporter.h exporter.cpp
        history.h history.cpp
        node_job.h node_job.cpp
        node_list.h node_list.cpp
        page_reader.h page_reader.cpp
        redis_port.h redis_port.cpp
        redis_request.h redis_request.cpp
        rows.h rows.cpp
        request.h request.cpp
        response_reader.h response_reader.cpp
        rest_client.h rest_client.cpp rest_client_keys.cpp
        restore_state.h restore_state.cpp
        round_trip.h round_trip.cpp
        safety_policy.h safety_policy.cpp
        selection_reader.h selection_reader.cpp
        shared_options.h shared_options.cpp
        snapshot.h snapshot.cpp
        watch.h watch.cpp
    LINK dynakv_transfer dynakv_net dynakv_security dynakv_text dynakv_base Qt6::Core Qt6::Network)
