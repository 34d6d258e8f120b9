kronika_library(kronika_audit_log SOURCES audit_log.cc DEPS kronika_base)
