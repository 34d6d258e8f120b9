if(KRONIKA_TEST_BUILD)
  kronika_test(unit_proto SANITIZED codec_test.cc wire_test.cc message_test.cc versioned_test.cc message_maker.cc)

  # An advertised API without a handler must not compile, and the compiler must say why.
  add_test(NAME unhandled_api_does_not_compile
    COMMAND ${CMAKE_CXX_COMPILER} -std=c++23 -fsyntax-only -I${CMAKE_SOURCE_DIR}
      -I${CMAKE_BINARY_DIR}/generated ${CMAKE_CURRENT_SOURCE_DIR}/unhandled_api.cc)
  set_tests_properties(unhandled_api_does_not_compile PROPERTIES LABELS unit
    PASS_REGULAR_EXPRESSION "an advertised API has no handler")
  add_test(NAME handled_apis_compile
    COMMAND ${CMAKE_CXX_COMPILER} -std=c++23 -fsyntax-only -DHANDLE_ALL=1 -I${CMAKE_SOURCE_DIR}
      -I${CMAKE_BINARY_DIR}/generated ${CMAKE_CURRENT_SOURCE_DIR}/unhandled_api.cc)
  set_tests_properties(handled_apis_compile PROPERTIES LABELS unit)
endif()
