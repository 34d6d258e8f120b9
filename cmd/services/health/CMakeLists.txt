# GET /v1/health.
kronika_sources(kronika_cmd UNIT services health_service.cc)
