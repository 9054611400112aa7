# The REST API. Begin with the table in router.cpp.
dynakv_library(dynakv_rest
    SOURCES
        api_context.h
        api_service.h api_service.cpp
        handler_checks.h handler_checks.cpp
        handlers.h
        http_names.h
        process_hooks.h
        query.h query.cpp
        request_options.h request_options.cpp
        rest_server.h rest_server.cpp
        router.h router.cpp
        keys/atomic_batch.h keys/atomic_batch.cpp
        keys/batch.h keys/batch.cpp
        keys/batch_line.h keys/batch_line.cpp
        keys/batch_route.cpp
        keys/history_handler.cpp
        keys/key_handler.cpp
        keys/key_response.h keys/key_response.cpp
        keys/key_search.h keys/key_search.cpp
        keys/delete_keys_handler.cpp
        keys/keys_handler.cpp
        keys/rows_handler.cpp
        keys/snapshot_handle.h keys/snapshot_handle.cpp
        keys/snapshot_handler.cpp
        keys/list_page.h keys/list_page.cpp
        keys/parts_handler.cpp
        keys/prefix_deletions.h keys/prefix_deletions.cpp
        keys/redis_handler.cpp
        keys/redis_json.h keys/redis_json.cpp
        keys/restored_handler.cpp
        keys/usage_handler.cpp
        keys/whole_values.h keys/whole_values.cpp
        metrics/activity_handler.cpp
        metrics/http_metrics.h metrics/http_metrics.cpp
        metrics/load_history.h metrics/load_history.cpp
        metrics/metrics_handler.cpp
        metrics/metrics_text.h metrics/metrics_text.cpp
        metrics/request_log.h metrics/request_log.cpp
        metrics/token_use.h metrics/token_use.cpp
        metrics/top_handler.cpp
        operations/admin_handler.cpp
        operations/cluster_handler.cpp
        operations/job_view.h operations/job_view.cpp
        operations/node_handler.cpp
        watch/channel_stream.h watch/channel_stream.cpp
        watch/watch_event.h watch/watch_event.cpp
        watch/watch_hub.h watch/watch_hub.cpp
    LINK dynakv_http dynakv_redis dynakv_storage dynakv_table dynakv_updates)
set(resources "${CMAKE_CURRENT_SOURCE_DIR}/../../resources")
qt_add_resources(dynakv_rest "dynakv_api" PREFIX "/" BASE "${resources}"
    FILES "${resources}/api/openapi.json")
