# CMakeLists.txt: the documents: what they show is what happens.
find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND OR NOT TARGET qres OR CMAKE_CROSSCOMPILING
   OR QRES_SANITIZE OR QRES_FUZZ OR CMAKE_C_FLAGS MATCHES --coverage)
  return()
endif()
qres_test(docs.shown GROUP docs
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_documents.py
          ${PROJECT_BINARY_DIR})
qres_test(docs.site GROUP docs
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_site.py)
qres_test(docs.reference GROUP docs
  COMMAND ${Python3_EXECUTABLE}
          ${PROJECT_SOURCE_DIR}/tools/reference/make_reference.py
          ${PROJECT_BINARY_DIR} --check)
qres_test(long.paper LABELS long:paper
  COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/docs/paper/build_paper.py
          ${PROJECT_BINARY_DIR}/paper.pdf)
