include(DynakvPrecompiled)

# Each compile spends seconds on the same headers and templates, so most presets join sources. `dev` and
# `clang` do not, so they find missing includes.
option(DYNAKV_JOIN_SOURCES "Compile up to 32 sources of a library, or a whole test program, at a time" OFF)
set(DYNAKV_MUTATED_SOURCES "" CACHE STRING "Sources that are compiled alone and may have warnings")

# One folder = one library = one namespace: the link lists are the architecture.
#   dynakv_library(<name> SOURCES <files...> LINK <public targets...>)
#   dynakv_tests(<program> TESTS <tst_names...> LINK <targets...> [SOURCES ...] [LABELS ...] [TIMEOUT <seconds>])
function(dynakv_library name)
    cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
    qt_add_library(${name} STATIC ${ARG_SOURCES})
    target_link_libraries(${name} PUBLIC dynakv_options ${ARG_LINK})
    dynakv_precompile(${name})
    foreach(source IN LISTS DYNAKV_MUTATED_SOURCES)
        set_source_files_properties("${CMAKE_SOURCE_DIR}/${source}" PROPERTIES
            SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS -Wno-error)
    endforeach()
    if(DYNAKV_JOIN_SOURCES)
        # CMake compiles the output of AUTOMOC alone. Include it in a source that can be joined.
        set(mocs "${CMAKE_CURRENT_BINARY_DIR}/${name}_autogen/mocs_compilation.cpp")
        set_source_files_properties("${mocs}" PROPERTIES HEADER_FILE_ONLY ON)
        file(CONFIGURE OUTPUT ${name}_mocs.cpp CONTENT "#include \"${name}_autogen/mocs_compilation.cpp\"\n")
        target_sources(${name} PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/${name}_mocs.cpp")
        set_target_properties(${name} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 32)
    endif()
endfunction()

# Optimizes targets less in a release build, so that they compile faster. It is for code whose speed does
# not matter. On x86, -O3 implies two options without which g++ refuses the precompiled header.
include(CheckCompilerFlag)
check_compiler_flag(CXX "-munroll-only-small-loops -mvzeroupper" DYNAKV_HAS_IMPLIED_OPTIONS)
function(dynakv_optimize_less level)
    if(NOT MSVC)
        set_property(TARGET ${ARGN} APPEND PROPERTY COMPILE_OPTIONS $<$<CONFIG:Release>:${level}>
            "$<$<AND:$<CONFIG:Release>,$<BOOL:${DYNAKV_HAS_IMPLIED_OPTIONS}>>:-munroll-only-small-loops;-mvzeroupper>")
    endif()
endfunction()

# Labels: unit sim integration gui slow threads. Every test with more than one thread also has the label
# `threads`, which selects the tests for the thread sanitizer.
#
# The tests of one call share a program, because Qt and our headers take most of a compile. The program
# has a hard link for each test and runs the test that matches the name it was started with. So ctest
# and a debugger can use each test like a program of its own, and `ninja tst_NAME` builds it.
# A test can be in a subfolder, as in `repair/tst_purge`. Its name and its link are without that folder.
function(dynakv_tests program)
    cmake_parse_arguments(ARG "" "TIMEOUT" "TESTS;SOURCES;LINK;LABELS" ${ARGN})
    if(NOT ARG_TIMEOUT)
        set(ARG_TIMEOUT 120)
    endif()
    # The limit only ends a test that hangs. Sanitizers make tests several times slower.
    if(DYNAKV_SANITIZE)
        math(EXPR ARG_TIMEOUT "${ARG_TIMEOUT} * 3")
    endif()
    if(NOT ARG_LABELS)
        set(ARG_LABELS unit)
    endif()
    cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY "${CMAKE_SOURCE_DIR}"
        OUTPUT_VARIABLE folder)
    set(generated "${CMAKE_CURRENT_BINARY_DIR}/${program}_generated")

    list(TRANSFORM ARG_TESTS REPLACE ".*/" "" OUTPUT_VARIABLE names)

    set(declarations)
    set(calls)
    foreach(test IN LISTS names)
        string(APPEND declarations "namespace ${test} { int main(int, char **); }\n")
        string(APPEND calls "    if (name == \"${test}\") return ${test}::main(argc, argv);\n")
    endforeach()
    file(CONFIGURE OUTPUT "${generated}/main.cpp" @ONLY CONTENT [[
#include <cstdio>
#include <filesystem>
@declarations@
int main(int argc, char **argv)
{
    const std::filesystem::path name = std::filesystem::path(argv[0]).stem();
@calls@
    std::fprintf(stderr, "this program has no test of that name\n");
    return 2;
}
]])
    qt_add_executable(${program} "${generated}/main.cpp" ${ARG_SOURCES})
    target_link_libraries(${program} PRIVATE dynakv_options dynakv_test_options Qt6::Test ${ARG_LINK})
    target_include_directories(${program} PRIVATE "${generated}")
    dynakv_precompile(${program})
    dynakv_optimize_less(-Og ${program})
    set_target_properties(${program} PROPERTIES AUTOMOC OFF UNITY_BUILD ${DYNAKV_JOIN_SOURCES}
        UNITY_BUILD_BATCH_SIZE 32)

    set(rest ${ARG_TESTS})
    while(rest)
        list(SUBLIST rest 0 6 some)
        list(REMOVE_ITEM rest ${some})
        list(GET some 0 first)
        cmake_path(GET first FILENAME first)
        set(joined "${generated}/${first}_joined.cpp")
        list(TRANSFORM some APPEND .cpp)
        list(TRANSFORM some PREPEND "${folder}/" OUTPUT_VARIABLE sources)
        list(TRANSFORM some PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
        list(JOIN sources "," sources)
        add_custom_command(OUTPUT "${joined}"
            COMMAND "${CMAKE_COMMAND}" "-DOUTPUT=${joined}" "-DTESTS=${sources}"
                -P "${CMAKE_SOURCE_DIR}/cmake/join-tests.cmake"
            DEPENDS "${CMAKE_SOURCE_DIR}/cmake/join-tests.cmake" ${some}
            WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}" VERBATIM)
        target_sources(${program} PRIVATE "${joined}")
    endwhile()

    foreach(path test IN ZIP_LISTS ARG_TESTS names)
        # The class of a test is in its source, which AUTOMOC does not read.
        qt_generate_moc("${CMAKE_CURRENT_SOURCE_DIR}/${path}.cpp" "${generated}/${test}.moc"
            TARGET ${program})
        target_sources(${program} PRIVATE "${generated}/${test}.moc")
        add_custom_command(TARGET ${program} POST_BUILD VERBATIM
            COMMAND "${CMAKE_COMMAND}" -E create_hardlink "$<TARGET_FILE:${program}>"
                "${test}${CMAKE_EXECUTABLE_SUFFIX}")
        add_custom_target(${test} DEPENDS ${program})
        add_test(NAME ${test} COMMAND "${CMAKE_CURRENT_BINARY_DIR}/${test}")
    endforeach()
    # Qt 6.4 applies its limit for a function to the whole program. It must not come before that of
    # ctest, which some tests raise.
    set_tests_properties(${names} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS "${ARG_LABELS}"
        ENVIRONMENT "QT_QPA_PLATFORM=offscreen;LC_ALL=C.UTF-8;QTEST_FUNCTION_TIMEOUT=3600000")
endfunction()

# Runs the tests a second time with TLS, as NAME_tls.
function(dynakv_tests_with_tls)
    foreach(test IN LISTS ARGN)
        add_test(NAME ${test}_tls COMMAND "${CMAKE_CURRENT_BINARY_DIR}/${test}")
        set_tests_properties(${test}_tls PROPERTIES
            LABELS unit TIMEOUT 360 ENVIRONMENT "LC_ALL=C.UTF-8;DYNAKV_TEST_TLS=1")
    endforeach()
endfunction()

# Gives tests the label `slow`, which leaves them to `./test.sh --all` and `.ci/run all`.
#   dynakv_slow_tests([ALWAYS <tst_names...>] [SANITIZED <tests that are slow only with a sanitizer...>])
function(dynakv_slow_tests)
    cmake_parse_arguments(ARG "" "" "ALWAYS;SANITIZED" ${ARGN})
    if(DYNAKV_SANITIZE)
        list(APPEND ARG_ALWAYS ${ARG_SANITIZED})
    endif()
    set_property(TEST ${ARG_ALWAYS} APPEND PROPERTY LABELS slow)
endfunction()
