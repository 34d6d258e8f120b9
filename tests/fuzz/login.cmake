kronika_fuzz(fuzz_scram SOURCES scram.cc text_target.cc DEPS kronika_sasl COVERS sasl)
kronika_fuzz(fuzz_plain SOURCES plain.cc text_target.cc DEPS kronika_sasl COVERS sasl)
kronika_fuzz(fuzz_oauth SOURCES oauth.cc text_target.cc DEPS kronika_sasl COVERS sasl)
kronika_fuzz(fuzz_kerberos SOURCES kerberos.cc text_target.cc DEPS kronika_config COVERS tls_and_s3 config)
