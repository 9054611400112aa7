# An HTTP and TLS server that knows nothing of the store. Begin with server.h.
dynakv_library(dynakv_http
    SOURCES
        connection.h connection.cpp
        connection_streams.cpp
        head_parser.h head_parser.cpp
        host_rule.h host_rule.cpp
        http_message.h http_message.cpp
        problem_response.h problem_response.cpp
        qt_router.h qt_router.cpp
        request_reader.h request_reader.cpp
        service.h
        ../server/access_log.h ../server/access_log.cpp
        ../server/activity.h ../server/activity.cpp
        ../server/audit_log.h ../server/audit_log.cpp
        ../server/client.h ../server/client.cpp
        ../server/client_socket.h ../server/client_socket.cpp
        ../server/connection_metrics.h
        ../server/server.h ../server/server.cpp
        ../server/server_config.h
        ../server/socket_poller.h ../server/socket_poller.cpp
        ../server/space_saving.h ../server/space_saving.cpp
        ../server/tls_identity.h ../server/tls_identity.cpp
        ../server/tls_session.h ../server/tls_session.cpp
        ../server/worker.h ../server/worker.cpp
    LINK dynakv_base dynakv_net dynakv_security dynakv_text Qt6::Network OpenSSL::SSL)
if(DYNAKV_MINIMAL_QT)
    target_compile_definitions(dynakv_http PUBLIC DYNAKV_MINIMAL_QT)
else()
    target_link_libraries(dynakv_http PUBLIC Qt6::HttpServer)
endif()
if(WIN32)
    target_link_libraries(dynakv_http PRIVATE ws2_32)
endif()
