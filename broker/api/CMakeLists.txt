# The requests and reports of the admin API.
kronika_sources(kronika_broker UNIT admin released_text.cc status_query.cc)
