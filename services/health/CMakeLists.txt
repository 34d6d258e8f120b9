# GET /v1/health.
kronika_sources(kronika_services UNIT services health_service.cc)
