kronika_fuzz(fuzz_s3_documents SOURCES s3_documents.cc text_target.cc DEPS kronika_base COVERS tls_and_s3)
