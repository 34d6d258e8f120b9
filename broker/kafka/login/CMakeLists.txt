pkg_check_modules(JOSE REQUIRED IMPORTED_TARGET jose jansson)
# What reads clients' bytes is pure, so that the fuzz targets need nothing else.
kronika_library(kronika_sasl
  SOURCES sasl_messages.cc scram_server.cc token_check.cc
  DEPS kronika_base PkgConfig::JOSE)
kronika_library(kronika_password_check SOURCES password_check.cc DEPS kronika_asio_loop kronika_metadata)
kronika_library(kronika_login
  SOURCES exchange.cc key_file.cc logins.cc realm.cc sasl_session.cc
  DEPS kronika_broker_api kronika_membership kronika_password_check kronika_sasl)
