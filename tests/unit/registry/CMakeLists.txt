kronika_test(unit_cmd UNIT registry_tests api_test.cc contexts_test.cc identity_test.cc option_numbers_test.cc protobuf_test.cc rules_test.cc state_test.cc)
