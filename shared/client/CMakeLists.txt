# The REST client, used by DynaKV Admin and by dynakv.
dynakv_library(dynakv_client
    SOURCES
        answer.h
        answer_reader.h answer_reader.cpp
        call.h call.cpp
        credentials.h credentials.cpp
        event_reader.h event_reader.cpp
        node_job.h node_job.cpp
        node_list.h node_list.cpp
        request.h request.cpp
        rest_client.h rest_client.cpp
        send_once.h send_once.cpp
        watch.h watch.cpp
    LINK dynakv_security dynakv_text dynakv_base Qt6::Core Qt6::Network)
