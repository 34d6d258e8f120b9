# Repair and balance: the brokers' reports, and the controller's rounds.
kronika_library(kronika_balance
  SOURCES balancer.cc copy_rates.cc load_reports.cc plan_text.cc presence.cc
  DEPS kronika_controller kronika_replicas kronika_scrub)
