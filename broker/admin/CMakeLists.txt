# The admin port: its HTTP server, the login, and the routes.
kronika_sources(kronika_broker UNIT node anonymous_access.cc cluster_news.cc guard.cc http_message.cc sasl_logins.cc)
kronika_sources(kronika_broker UNIT admin openapi.cc parameters.cc route.cc router.cc)
kronika_sources(kronika_broker UNIT http http.cc)
add_subdirectory(metrics)
