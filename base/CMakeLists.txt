pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(URING REQUIRED IMPORTED_TARGET liburing)
find_package(fmt REQUIRED)
find_package(OpenSSL 3 REQUIRED)
kronika_library(kronika_base
  SOURCES error.cc check.cc host_port.cc ids.cc utf8.cc buffer.cc frame_reader.cc kept_block.cc rng.cc log.cc crc32c.cc siphash.cc lock_file.cc planted.cc files.cc
    base64.cc scram.cc secret.cc read_file.cc text_encoding.cc re2_syntax.cc
  DEPS PkgConfig::ISAL fmt::fmt OpenSSL::Crypto Threads::Threads)

# Certificates and TLS contexts. RE2's compile flags are left out: they would not match the precompiled headers.
pkg_check_modules(RE2 REQUIRED re2)
kronika_library(kronika_tls
  SOURCES certificate.cc principal_rules.cc tls_context.cc tls_records.cc
  DEPS kronika_base OpenSSL::SSL ${RE2_LINK_LIBRARIES})

# Deterministic stand-ins for the loop, the disk and the store; for tests and the simulator, never in the daemon.
kronika_library(kronika_fakes
  SOURCES sim_loop.cc fake_content.cc fake_disk.cc fake_disk_names.cc fake_files.cc fake_kv.cc
  DEPS kronika_base)

# The real loop and the real disk.
kronika_library(kronika_asio_loop
  SOURCES asio_loop.cc crypto_pool.cc socket_stream.cc tls_handshake.cc tls_reloader.cc turn_meter.cc worker_pool.cc
  DEPS kronika_tls)
kronika_library(kronika_files
  SOURCES posix_file.cc posix_root.cc thread_files.cc uring.cc uring_files.cc make_files.cc
  DEPS kronika_asio_loop PkgConfig::URING)
if(KRONIKA_TEST_BUILD)
  kronika_library(kronika_faulty_files SOURCES faulty_files.cc DEPS kronika_base)
endif()

# The real log: the only user of spdlog's headers.
find_package(spdlog REQUIRED)
kronika_library(kronika_spdlog_log SOURCES spdlog_log.cc DEPS kronika_asio_loop)
target_link_libraries(kronika_spdlog_log PRIVATE spdlog::spdlog)
