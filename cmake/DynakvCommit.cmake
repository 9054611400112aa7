# Sets DYNAKV_COMMIT to the first 12 digits of the commit, and DYNAKV_SOURCE_DATE to its time in seconds.
# Changes that are not committed do not show in either.
function(dynakv_find_commit)
    # `git archive` replaces this text with the id and the time, see .gitattributes.
    set(commit "$Format:%H %ct$")
    if(EXISTS "${CMAKE_SOURCE_DIR}/.git")
        set(git git -C "${CMAKE_SOURCE_DIR}")
        execute_process(COMMAND ${git} log -1 --no-show-signature "--format=%H %ct"
            OUTPUT_VARIABLE commit ERROR_QUIET)
        # Each commit and checkout changes this log. The next build then runs CMake again.
        execute_process(COMMAND ${git} rev-parse --path-format=absolute --git-path logs/HEAD
            OUTPUT_VARIABLE log OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
        if(EXISTS "${log}")
            set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${log}")
        endif()
    endif()
    if(commit MATCHES "^([0-9a-f]+) ([0-9]+)")
        string(SUBSTRING "${CMAKE_MATCH_1}" 0 12 id)
        set(seconds "${CMAKE_MATCH_2}")
    else()
        set(id unknown)
        file(TIMESTAMP "${CMAKE_SOURCE_DIR}/CHANGELOG.md" seconds "%s" UTC)
    endif()
    if("$ENV{SOURCE_DATE_EPOCH}")
        set(seconds "$ENV{SOURCE_DATE_EPOCH}")
    endif()
    set(DYNAKV_COMMIT "${id}" PARENT_SCOPE)
    set(DYNAKV_SOURCE_DATE "${seconds}" PARENT_SCOPE)
endfunction()

dynakv_find_commit()
