pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(URING REQUIRED IMPORTED_TARGET liburing)
find_package(fmt REQUIRED)
find_package(OpenSSL 3 REQUIRED)
kronika_library(kronika_base
  SOURCES error.cc check.cc scope.cc ids.cc buffer.cc rng.cc log.cc crc32c.cc planted.cc crypto/siphash.cc crypto/scram.cc crypto/secret.cc
    disk/lock_file.cc disk/files.cc disk/read_file.cc net/host_port.cc net/frame_reader.cc net/kept_block.cc text/utf8.cc text/base64.cc
    text/text_encoding.cc text/re2_syntax.cc
  DEPS PkgConfig::ISAL fmt::fmt OpenSSL::Crypto Threads::Threads)

# Certificates and TLS contexts. RE2's compile flags are left out: they would not match the precompiled headers.
pkg_check_modules(RE2 REQUIRED re2)
kronika_library(kronika_tls
  SOURCES crypto/certificate.cc crypto/principal_rules.cc crypto/tls_context.cc crypto/tls_records.cc
  DEPS kronika_base OpenSSL::SSL ${RE2_LINK_LIBRARIES})

# Deterministic stand-ins for the loop, the disk and the store; for tests and the simulator, never in the daemon.
kronika_library(kronika_fakes
  SOURCES fake/sim_loop.cc fake/fake_content.cc fake/fake_disk.cc fake/fake_disk_names.cc fake/fake_files.cc fake/fake_kv.cc
    fake/fake_object_store.cc
  DEPS kronika_base)

# The real loop and the real disk.
kronika_library(kronika_asio_loop
  SOURCES crypto/crypto_pool.cc crypto/tls_reloader.cc net/socket_stream.cc net/tls_handshake.cc runtime/asio_loop.cc
    runtime/timer_heap.cc runtime/turn_meter.cc runtime/worker_pool.cc
  DEPS kronika_tls)
kronika_library(kronika_files
  SOURCES disk/posix_file.cc disk/posix_root.cc disk/thread_files.cc disk/uring.cc disk/uring_files.cc disk/make_files.cc
    disk/read_pacer.cc disk/space_reclaimer.cc disk/copy_on_write.cc
  DEPS kronika_asio_loop PkgConfig::URING)
if(KRONIKA_TEST_BUILD)
  kronika_library(kronika_faulty_files SOURCES fake/faulty_files.cc DEPS kronika_base)
endif()

# The real log: the only user of spdlog's headers.
find_package(spdlog REQUIRED)
kronika_library(kronika_spdlog_log SOURCES runtime/spdlog_log.cc DEPS kronika_asio_loop)
target_link_libraries(kronika_spdlog_log PRIVATE spdlog::spdlog)

# The real object store. Of libcurl only the headers are needed: it is loaded when a bucket is used.
find_package(CURL 7.88 REQUIRED)
find_package(pugixml REQUIRED)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson)
kronika_library(kronika_s3_formats
  SOURCES objects/s3_options.cc objects/s3_documents.cc objects/s3_refusal.cc objects/s3_signature.cc
  DEPS kronika_base)
target_link_libraries(kronika_s3_formats PRIVATE pugixml::pugixml PkgConfig::JANSSON)
kronika_library(kronika_s3
  SOURCES objects/curl_library.cc objects/http_client.cc objects/s3_credentials.cc objects/s3_client.cc objects/s3_store.cc
  DEPS kronika_s3_formats kronika_asio_loop ${CMAKE_DL_LIBS})
target_include_directories(kronika_s3 SYSTEM PRIVATE ${CURL_INCLUDE_DIRS})
kronika_optimize_less(kronika_s3_formats kronika_s3)
