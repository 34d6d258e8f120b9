pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(URING REQUIRED IMPORTED_TARGET liburing)
find_package(OpenSSL 3 REQUIRED)
find_path(UTF8CPP_INCLUDE_DIR utf8cpp/utf8.h REQUIRED)
kronika_library(kronika_base
  DEPS PkgConfig::ISAL PkgConfig::URING OpenSSL::SSL OpenSSL::Crypto Threads::Threads re2::re2 ${CMAKE_DL_LIBS})
kronika_sources(kronika_base
  error.cc check.cc loop.cc scope.cc mailbox.cc ids.cc buffer.cc rng.cc log.cc crc32c.cc planted.cc crypto/siphash.cc crypto/scram.cc crypto/secret.cc
  disk/error_policy.cc disk/lock_file.cc disk/files.cc disk/read_file.cc net/host_addresses.cc net/host_port.cc net/frame_reader.cc net/kept_block.cc
  text/utf8.cc text/base64.cc text/re2_syntax.cc text/query.cc text/normal_path.cc limits/shared_limit.cc)

# Certificates and TLS contexts.
kronika_sources(kronika_base UNIT tls_and_s3
  crypto/certificate.cc crypto/principal_rules.cc crypto/tls_context.cc crypto/tls_records.cc text/regex_replace.cc
  text/claim_path.cc text/amounts.cc text/time_text.cc)

# Kerberos. Only the headers are needed: the library is loaded when GSSAPI is used.
pkg_check_modules(GSSAPI REQUIRED mit-krb5-gssapi)
kronika_sources(kronika_base UNIT tls_and_s3 crypto/gss_library.cc crypto/kerberos.cc crypto/kerberos_rules.cc)
target_include_directories(kronika_base SYSTEM PRIVATE ${GSSAPI_INCLUDEDIR})

# Deterministic stand-ins for the loop, the disk and the store; for tests and the simulator, never in the daemon.
kronika_library(kronika_fakes DEPS kronika_base)
set_target_properties(kronika_fakes PROPERTIES EXCLUDE_FROM_ALL ON)
kronika_sources(kronika_fakes
  fake/sim_loop.cc fake/fake_content.cc fake/fake_disk.cc fake/fake_disk_names.cc fake/fake_files.cc fake/fake_kv.cc
  fake/fake_object_store.cc fake/fake_sync_groups.cc)

# The real loop and the real disk.
kronika_sources(kronika_base UNIT runtime
  crypto/crypto_pool.cc crypto/tls_reloader.cc net/socket_stream.cc net/tls_handshake.cc runtime/asio_loop.cc runtime/timer_heap.cc
  runtime/turn_meter.cc runtime/worker_pool.cc disk/posix_file.cc disk/posix_root.cc disk/thread_files.cc disk/uring.cc
  disk/uring_files.cc disk/make_files.cc disk/disk_pacer.cc disk/space_reclaimer.cc disk/copy_on_write.cc
  disk/call_batcher.cc disk/group_sync.cc disk/background_rate.cc disk/paced_read.cc disk/disk_monitor.cc disk/monitored_disk.cc)
if(KRONIKA_TEST_BUILD)
  kronika_sources(kronika_base fake/faulty_files.cc)
endif()

# The real log: the only user of spdlog's headers.
find_package(spdlog REQUIRED)
kronika_library(kronika_spdlog_log SOURCES runtime/spdlog_log.cc DEPS kronika_base)
target_link_libraries(kronika_spdlog_log PRIVATE spdlog::spdlog)

# The stack trace of a crash. Debian ships libbacktrace in the private folder of its own GCC, which other compilers do not search.
pkg_check_modules(ABSL_SYMBOLIZE REQUIRED IMPORTED_TARGET absl_symbolize)
file(GLOB gcc_folders ${CMAKE_SYSROOT}/usr/lib/gcc/${CMAKE_SYSTEM_PROCESSOR}-linux-gnu/*)
find_library(BACKTRACE_LIBRARY libbacktrace.a PATHS ${gcc_folders} NO_CMAKE_FIND_ROOT_PATH REQUIRED)
cmake_path(GET BACKTRACE_LIBRARY PARENT_PATH libbacktrace_folder)
add_library(kronika_crash_trace STATIC runtime/crash_trace.cc)
target_link_libraries(kronika_crash_trace PRIVATE kronika_flags kronika_abseil_flags PkgConfig::ABSL_SYMBOLIZE ${BACKTRACE_LIBRARY})
target_compile_options(kronika_crash_trace PRIVATE -idirafter${libbacktrace_folder}/include)
string(COMPARE NOTEQUAL "${KRONIKA_SANITIZE}" "" sanitized)
target_compile_definitions(kronika_crash_trace PRIVATE KRONIKA_SANITIZED=${sanitized})

# The real object store. Of libcurl only the headers are needed: it is loaded when a bucket is used.
find_package(CURL 7.88 REQUIRED)
find_package(pugixml REQUIRED)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson)
kronika_sources(kronika_base UNIT tls_and_s3
  objects/s3_options.cc objects/s3_documents.cc objects/s3_refusal.cc objects/s3_signature.cc objects/curl_library.cc
  objects/http_client.cc objects/s3_credentials.cc objects/s3_client.cc objects/s3_store.cc crypto/oauth_provider.cc)
target_include_directories(kronika_base SYSTEM PRIVATE ${CURL_INCLUDE_DIRS})
target_link_libraries(kronika_base PRIVATE pugixml::pugixml PkgConfig::JANSSON)
