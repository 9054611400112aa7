# HTTP/1.1 on daemon/server. It knows nothing of the store. Begin with site.h.
dynakv_library(dynakv_http
    SOURCES
        connection.h connection.cpp
        connection_streams.cpp
        head_parser.h head_parser.cpp
        host_rule.h host_rule.cpp
        http_config.h
        http_message.h http_message.cpp
        problem_response.h problem_response.cpp
        qt_router.h qt_router.cpp
        request_reader.h request_reader.cpp
        service.h
        site.h site.cpp
    LINK dynakv_server dynakv_text)
target_link_libraries(dynakv_http PUBLIC Qt6::HttpServer)
