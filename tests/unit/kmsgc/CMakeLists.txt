kronika_test(unit_proto SANITIZED parser_test.cc)
