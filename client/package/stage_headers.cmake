# Writes libsedge's public headers to ${SEDGE_INCLUDE_DIR}/sedge, and lists their sources in sedge_public_headers.
# Also runs as a script: cmake -DSEDGE_INCLUDE_DIR=DIR -P stage_headers.cmake
#
# In the source tree, a header includes "schema/status.h" through the include path, where an application's own
# schema/status.h could come first. The copies include each other by relative paths instead.
cmake_policy(VERSION 4.4)
get_filename_component(sedge_root "${CMAKE_CURRENT_LIST_DIR}/../.." ABSOLUTE)

set(pending
    sedge.h
    client/admin.h client/connect_options.h client/consumer.h client/group_consumer.h client/partitioner.h
    client/producer.h client/serializer.h client/serializer_json.h client/serializer_msgpack.h
    schema/bytes.h schema/ids.h schema/limits.h schema/msgpack.h schema/record_batch.h schema/record_batch_inl.h
    schema/request.h schema/response.h schema/status.h)

# Leaves an unchanged file alone, so that applications do not recompile.
function(sedge_write_header name text)
    set(path "${SEDGE_INCLUDE_DIR}/sedge/${name}")
    set(old_text "")
    if(EXISTS "${path}")
        file(READ "${path}" old_text)
    endif()
    if(NOT old_text STREQUAL text)
        file(WRITE "${path}" "${text}")
    endif()
endfunction()

# The public headers are those above and every header that they include.
set(sedge_public_headers "")
while(pending)
    list(POP_FRONT pending name)
    set(source "${sedge_root}/${name}")
    set(up "../")
    if(name STREQUAL "sedge.h")
        set(source "${sedge_root}/client/sedge.h")
        set(up "")
    endif()
    if(source IN_LIST sedge_public_headers)
        continue()
    endif()
    list(APPEND sedge_public_headers "${source}")
    file(READ "${source}" text)
    string(REGEX MATCHALL "\n#include \"[^\"]+\"" included "${text}")
    list(TRANSFORM included REPLACE "\n#include \"(.+)\"" "\\1")
    list(APPEND pending ${included})
    string(REPLACE "\n#include \"" "\n#include \"${up}" text "${text}")
    sedge_write_header(${name} "${text}")
endwhile()
