# How a broker takes part in the cluster: the controller, asking it, and what the answer becomes here.
kronika_library(kronika_broker_cluster
  SOURCES admin.cc admin_changes.cc admission.cc exclusion.cc calls.cc controller_calls.cc controller_link.cc controller_service.cc joiner.cc leadership.cc membership.cc watermarks.cc
    leader_choice.cc leader_transfers.cc elections.cc hand_over.cc relief.cc preferred_returns.cc join_requests.cc testimony.cc replacement_check.cc replacement_inquiry.cc replica_repairs.cc
    cluster_news.cc additions.cc addition_check.cc broker_list.cc absence_check.cc absence_inquiry.cc live_inquiry.cc state_report.cc
    access_calls.cc requester.cc freshness.cc change_trace.cc discards.cc leader_wait.cc peer_batch_limits.cc replica_walk.cc
  DEPS kronika_audit_log kronika_broker_types kronika_isr kronika_metadata kronika_raft)
