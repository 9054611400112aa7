# libFuzzer targets, one for each parser of external input. They need clang, and the whole project
# must be built with coverage. So use a separate build directory:
#   -DCMAKE_CXX_COMPILER=clang++-22 -DDYNAKV_BUILD_FUZZERS=ON -DDYNAKV_SANITIZE=address,undefined
# Then run `<target> corpus/<target>`.
if(NOT CMAKE_CXX_COMPILER_ID MATCHES "Clang")
    message(FATAL_ERROR "The fuzz targets need clang: -DCMAKE_CXX_COMPILER=clang++-22")
endif()
target_compile_options(dynakv_options INTERFACE -fsanitize=fuzzer-no-link)

#   dynakv_fuzzer(<name> LINK <targets...>) from <name>.cpp
function(dynakv_fuzzer name)
    cmake_parse_arguments(ARG "" "" "LINK" ${ARGN})
    add_executable(${name} ${name}.cpp)
    target_link_libraries(${name} PRIVATE dynakv_options ${ARG_LINK})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
endfunction()

dynakv_fuzzer(fuzz_http_head LINK dynakv_http)
dynakv_fuzzer(fuzz_json_body LINK dynakv_rest)
dynakv_fuzzer(fuzz_merge_patch LINK dynakv_text)
dynakv_fuzzer(fuzz_collection LINK dynakv_text)
dynakv_fuzzer(fuzz_pages LINK dynakv_pages)
dynakv_fuzzer(fuzz_cursor LINK dynakv_rest)
dynakv_fuzzer(fuzz_batch LINK dynakv_rest)
dynakv_fuzzer(fuzz_event_id LINK dynakv_rest)
dynakv_fuzzer(fuzz_query LINK dynakv_rest)
dynakv_fuzzer(fuzz_client LINK dynakv_rest dynakv_client)
dynakv_fuzzer(fuzz_record LINK dynakv_storage)
dynakv_fuzzer(fuzz_open LINK dynakv_storage)
# Compiled again, because the library dynakv_sim_disk exists only if the tests are built.
target_sources(fuzz_open PRIVATE ../support/sim_disk.cpp)
dynakv_fuzzer(fuzz_frame LINK dynakv_cluster)
dynakv_fuzzer(fuzz_resp LINK dynakv_redis)
dynakv_fuzzer(fuzz_redis_commands LINK dynakv_redis)
target_sources(fuzz_redis_commands PRIVATE ../daemon/redis/stepped_node.cpp)
dynakv_fuzzer(fuzz_import LINK dynakv_cli)
dynakv_fuzzer(fuzz_settings LINK dynakv_bulk)
dynakv_fuzzer(fuzz_redis_reply LINK dynakv_cli)
dynakv_fuzzer(fuzz_token LINK dynakv_security)
dynakv_fuzzer(fuzz_access_file LINK dynakv_client)
dynakv_fuzzer(fuzz_value_format LINK dynakv_text)
# Compiled again, because the fuzz preset does not build the desktop application.
target_sources(fuzz_value_format PRIVATE
    ../../admin-gui/values/display/value_cbor.cpp
    ../../admin-gui/values/display/value_message_pack.cpp)
