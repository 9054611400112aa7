# The REST API. Begin with the table in router.cpp.
dynakv_library(dynakv_rest
    SOURCES
        admin_handler.cpp
        api_context.h
        api_service.h api_service.cpp
        backup_stream.h backup_stream.cpp
        batch.h batch.cpp
        batch_line.h batch_line.cpp
        cluster_handler.cpp
        handler_checks.h handler_checks.cpp
        handlers.h
        http_metrics.h http_metrics.cpp
        http_names.h
        job_view.h job_view.cpp
        key_handler.cpp
        key_reply.h key_reply.cpp
        key_search.h key_search.cpp
        keys_handler.cpp
        list_page.h list_page.cpp
        metrics_handler.cpp
        metrics_text.h metrics_text.cpp
        node_handler.cpp
        prefix_deletions.h prefix_deletions.cpp
        process_hooks.h
        query.h query.cpp
        request_log.h request_log.cpp
        request_options.h request_options.cpp
        rest_server.h rest_server.cpp
        router.h router.cpp
        watch_event.h watch_event.cpp
        watch_hub.h watch_hub.cpp
    LINK dynakv_http dynakv_storage dynakv_store dynakv_updates)
set(resources "${CMAKE_CURRENT_SOURCE_DIR}/../../resources")
qt_add_resources(dynakv_rest "dynakv_api" PREFIX "/" BASE "${resources}"
    FILES "${resources}/api/openapi.json")
