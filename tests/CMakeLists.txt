# Compile options for tests. They are in a separate library, because they must come after those of
# dynakv_options.
add_library(dynakv_test_options INTERFACE)
string(REPLACE "," "+" sanitizers "${DYNAKV_SANITIZE}") # A comma would end the argument of BOOL.
target_compile_definitions(dynakv_test_options INTERFACE DYNAKV_SANITIZED=$<BOOL:${sanitizers}>)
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

# The folders mirror the sources. Each folder lists its own tests. The largest programs come first, so
# that no processor waits for one of them at the end of the build.
foreach(folder IN ITEMS
        support integration gui sim
        daemon/rest daemon/core daemon/cluster daemon/storage daemon/table daemon/http daemon/app clients/cli
        daemon/redis daemon/pages daemon/updates shared/bulk shared/client shared/transfer shared/console shared/base
        shared/security shared/text contract bench)
    if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt")
        if(NOT folder STREQUAL "gui" OR DYNAKV_BUILD_ADMIN)
            add_subdirectory(${folder})
        endif()
    endif()
endforeach()
