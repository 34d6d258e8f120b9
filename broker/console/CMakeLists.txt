# The broker's side of the console: charts, and the relay for the requests of services.
kronika_sources(kronika_broker UNIT handlers chart_sampler.cc console_answers.cc console_query.cc console_relay.cc)
