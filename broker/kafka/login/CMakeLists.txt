pkg_check_modules(JOSE REQUIRED IMPORTED_TARGET jose jansson)
# What reads clients' bytes is pure, so that the fuzz targets need nothing else.
kronika_library(kronika_sasl
  SOURCES sasl_messages.cc scram_server.cc token_check.cc
  DEPS kronika_base PkgConfig::JOSE)
kronika_sources(kronika_broker UNIT admin_requests password_check.cc exchange.cc key_file.cc logins.cc realm.cc sasl_session.cc
  remote_keys.cc key_download.cc kerberos_exchange.cc delegation_login.cc)
