# The judgement of a cluster, and GET /v1/health.
kronika_sources(kronika_services UNIT services health.cc health_service.cc health_view.cc)
