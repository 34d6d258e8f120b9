kronika_test(unit_base
  object_store_contract_test.cc s3_formats_test.cc s3_client_test.cc s3_credentials_test.cc s3_store_test.cc scripted_server.cc)
