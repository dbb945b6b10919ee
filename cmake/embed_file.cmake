# cmake/embed_file.cmake: makes a text file available to C as a string.
#
# qres_embed_file(target name path) defines `const char name[]` in the target.
# The conversion takes seconds for a large file, so it is a step of the build,
# which runs this file as a script, and not of every configuration.
if(CMAKE_SCRIPT_MODE_FILE)
  file(READ ${input} bytes HEX)
  string(REGEX REPLACE "(..)" "0x\\1," bytes "${bytes}")
  string(REPLACE "0x0a," "0x0a,\n" bytes "${bytes}")
  file(WRITE ${output}
       "extern const char ${name}[];\nconst char ${name}[] = {\n${bytes}0};\n")
  return()
endif()

function(qres_embed_file target name path)
  set(input ${PROJECT_SOURCE_DIR}/${path})
  set(output ${PROJECT_BINARY_DIR}/generated/${name}.c)
  add_custom_command(OUTPUT ${output}
    COMMAND ${CMAKE_COMMAND} -Dname=${name} -Dinput=${input} -Doutput=${output}
            -P ${CMAKE_CURRENT_FUNCTION_LIST_FILE}
    DEPENDS ${input} ${CMAKE_CURRENT_FUNCTION_LIST_FILE} VERBATIM)
  target_sources(${target} PRIVATE ${output})
endfunction()
