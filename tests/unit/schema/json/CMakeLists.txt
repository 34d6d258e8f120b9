kronika_test(unit_cmd json_payload_test.cc json_schema_test.cc)
