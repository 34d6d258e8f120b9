# The handlers of the admin port's routes, and what gathers their reports.
kronika_sources(kronika_broker UNIT handlers
  balance.cc broker_list.cc broker_metrics.cc brokers.cc catch_up_wait.cc check.cc handlers.cc mirrors.cc probes.cc recovery.cc
  growing_metrics.cc state_report.cc status.cc status_lists.cc stop_check.cc storage.cc)
