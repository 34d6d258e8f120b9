# The controller on the metadata leader, and how other brokers ask it.
kronika_sources(kronika_broker UNIT control
  absence_check.cc absence_inquiry.cc addition_check.cc additions.cc admin.cc applied_inquiry.cc change_trace.cc policy_trace.cc controller_calls.cc controller_service.cc
  join_requests.cc live_inquiry.cc replacement_check.cc replacement_inquiry.cc requester.cc testimony.cc topic_creator.cc)
