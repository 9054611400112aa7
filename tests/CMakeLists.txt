# Compile options for tests. They are in a separate library, because they must come after those of
# dynakv_options.
add_library(dynakv_test_options INTERFACE)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # g++ warns of a class with a member from an anonymous namespace, unless the class is in the main
    # file. Tests are included there (see dynakv_tests()).
    target_compile_options(dynakv_test_options INTERFACE -Wno-subobject-linkage)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND Qt6_VERSION VERSION_GREATER_EQUAL 6.5)
    # In newer Qt versions, macros such as QTRY_COMPARE convert milliseconds to int. g++ reports that as
    # an error of the test.
    target_compile_options(dynakv_test_options INTERFACE -Wno-conversion)
endif()
# The product keeps its normal optimization. With -Og, the tests themselves compile much faster. But g++ 13
# and later cannot use the precompiled header then.
if(NOT MSVC AND NOT (CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13))
    target_compile_options(dynakv_test_options INTERFACE $<$<CONFIG:Release>:-Og>)
endif()

# The folders mirror the sources. Each folder lists its own tests.
foreach(folder IN ITEMS
        support shared/base shared/security shared/text shared/client shared/console shared/transfer
        daemon/core daemon/store daemon/storage daemon/cluster daemon/http daemon/rest daemon/app daemon/cli
        sim integration contract examples gui bench)
    if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt")
        if(NOT folder STREQUAL "gui" OR DYNAKV_BUILD_ADMIN)
            add_subdirectory(${folder})
        endif()
    endif()
endforeach()
