# Prometheus alerts for applications with sm. The label "sm_service" is the service that the shards belong to.
groups:
  - name: sm
    rules:
      - alert: SmSessionLost
        expr: sm_session_valid == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no session and owns no shards"
          description: "It could not reach the coordination store for a minute. The health indicator 'sm' of the instance shows the reason. Then check the store."
      - alert: SmNoController
        expr: max by (sm_service) (sm_controller) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Service {{ $labels.sm_service }} has no controller"
          description: "No shards are assigned. No instance can reach the coordination store, or none can own shards."
      - alert: SmInstanceLost
        expr: sum by (sm_service) (increase(sm_participants_lost_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "An instance of {{ $labels.sm_service }} was lost"
          description: "Its session ended while it owned shards, and other instances took them over. Check why it ended: the controller's log names the instance."
      - alert: SmPeerUnreachable
        expr: sm_peers_unreachable > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $value }} of the other instances"
          description: "Its log and its health indicator 'sm' name their addresses. Stop those that are no servers. For the others, check the firewall and 'sm.peers.address'."
      - alert: SmCallsSlow
        expr: sum by (job) (avg_over_time(sm_call_slow[3m])) / 60 / (sum by (job) (rate(sm_call_seconds_count[3m])) > 0) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls of {{ $labels.job }} take a second or more"
          description: "The console shows the busiest keys with their waits. Look for a hot key, a slow method or a slow database."
      - alert: SmCallsRefused
        expr: sum by (job, method) (rate(sm_call_seconds_count{outcome=~"not-executed|unknown"}[3m])) / sum by (job, method) (rate(sm_call_seconds_count[3m])) > 0.01
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls of {{ $labels.method }} in {{ $labels.job }} are refused or get no answer"
          description: "The console shows their keys, and the callers' logs give the reason. Look for a hot key, or an owner that is overloaded or cannot be reached."
      - alert: SmStateLost
        # an instance can report a loss before its first scrape
        expr: sum by (job) (increase(sm_state_losses_total[10m]) > 0 or (sm_state_losses_total unless sm_state_losses_total offset 10m)) > 0
        labels: { severity: warning }
        annotations:
          summary: "Write-behind states of {{ $labels.job }} may have lost their last updates"
          description: "An instance ended without its last write. The health indicator 'sm' and the log name the shards."
      - alert: SmStoreErrors
        expr: sum by (instance) (rate(sm_store_requests_seconds_count{outcome="error"}[5m])) / sum by (instance) (rate(sm_store_requests_seconds_count[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests of {{ $labels.instance }} to the coordination store fail"
          description: "If the store does not respond for sm.coordination.session-ttl, the instance releases its shards."
      - alert: SmShardsUnplaced
        expr: max by (sm_service) (sm_shards_unplaced) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} shards of {{ $labels.sm_service }} have no owner"
          description: "GET /actuator/shards shows the reason: no participant has the tags, the pinned participant is not running, or all are full."
      - alert: SmShardsFailing
        expr: max by (sm_service) (sm_shards_failing) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} shards of {{ $labels.sm_service }} are failing"
          description: "Their handler fails or hangs, and their owners keep trying. GET /actuator/shards shows the reason. If only one instance fails, drain it."
      - alert: SmJobFailing
        expr: max by (sm_service, sm_job) (sm_job_failing) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Job {{ $labels.sm_job }} of {{ $labels.sm_service }} fails"
          description: "Its last run has failed for at least one shard. GET /actuator/jobs?job=NAME shows which. The log has the exception."
      - alert: SmJobOverdue
        expr: max by (sm_service, sm_job) (sm_job_overdue) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Job {{ $labels.sm_job }} of {{ $labels.sm_service }} is overdue"
          description: "A run is due and does not start. Its shard has no owner, or it waits for other runs. GET /actuator/jobs?job=NAME shows the shard."
      - alert: SmInboxDelayed
        expr: max by (job, inbox) (sm_inbox_oldest_age_seconds) > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A message in inbox {{ $labels.inbox }} of {{ $labels.job }} has been due for over five minutes"
          description: "Its listener fails or is too slow, or its shard has no owner. GET /actuator/inboxes shows the messages that fail."
      - alert: SmNodeDown
        expr: min by (pool, node) (sm_cache_node_up) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.node }} of pool {{ $labels.pool }} does not respond"
          description: "Operations on its keys fail. All other keys work. Restart or repair the node."
      - alert: SmHandlerFailures
        expr: sum by (sm_service, event) (rate(sm_handler_seconds_count{outcome!="success"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Handler calls '{{ $labels.event }}' of {{ $labels.sm_service }} fail"
          description: "sm repeats a failed add on the same instance. Its log has the exception."
      - alert: SmCacheFailures
        expr: sum by (pool, node) (rate(sm_cache_operations_seconds_count{outcome!="success"}[5m])) / sum by (pool, node) (rate(sm_cache_operations_seconds_count[5m])) > 0.01
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the operations on node {{ $labels.node }} of pool {{ $labels.pool }} fail"
          description: "This includes timeouts and rejected operations. The tag 'outcome' shows which."
      - alert: SmUneven
        expr: max by (sm_service) (sm_shards_held) > 2 * (avg by (sm_service) (sm_shards_held) + 1)
        for: 15m
        labels: { severity: info }
        annotations:
          summary: "Shards of {{ $labels.sm_service }} are not evenly distributed"
          description: "Possible reasons are weights, tags, pins, and shards that an operator has moved."
