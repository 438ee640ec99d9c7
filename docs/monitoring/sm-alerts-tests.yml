# promtool test rules docs/monitoring/sm-alerts-tests.yml
rule_files: [sm-alerts.yml]
evaluation_interval: 30s
tests:
  - interval: 30s
    input_series:
      - { series: 'sm_session_valid{instance="a"}', values: '1x3 0x10' }
      - { series: 'sm_session_valid{instance="b"}', values: '1x13' }
      - { series: 'sm_peers_unreachable{instance="a"}', values: '0x3 1 0x9' }
      - { series: 'sm_peers_unreachable{instance="b"}', values: '0x3 1x10' }
      - { series: 'sm_controller{sm_service="orders", instance="a"}', values: '1x3 0x10' }
      - { series: 'sm_controller{sm_service="orders", instance="b"}', values: '0x3 1x10' }
      - { series: 'sm_shards_unplaced{sm_service="orders", instance="a"}', values: '_x13' }
      - { series: 'sm_shards_unplaced{sm_service="orders", instance="b"}', values: '0x3 7x10' }
      - { series: 'sm_cache_node_up{pool="default", node="n1", instance="a"}', values: '1x13' }
      - { series: 'sm_cache_node_up{pool="default", node="n2", instance="a"}', values: '1x3 0x10' }
      - { series: 'sm_participants_lost_total{sm_service="orders", instance="a"}', values: '0x3 1x10' }
      - { series: 'sm_store_requests_seconds_count{operation="renew", outcome="success", instance="a"}', values: '0+10x13' }
      - { series: 'sm_store_requests_seconds_count{operation="renew", outcome="error", instance="a"}', values: '0+10x13' }
      - { series: 'sm_job_failing{sm_service="orders", sm_job="export", instance="a"}', values: '0x3 NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN' }
      - { series: 'sm_job_failing{sm_service="orders", sm_job="export", instance="b"}', values: '0 1x13' }
      - { series: 'sm_job_failing{sm_service="orders", sm_job="retried", instance="b"}', values: '0x9 1x4' }
      - { series: 'sm_job_overdue{sm_service="orders", sm_job="export", instance="b"}', values: '0x3 1x10' }
    alert_rule_test:
      - eval_time: 3m
        alertname: SmPeerUnreachable
        exp_alerts:
          - exp_labels: { severity: critical, instance: b }
            exp_annotations:
              summary: "b cannot reach 1 of the other instances"
              description: "Its log and its health indicator 'sm' name their addresses. Stop those that are no servers. For the others, check the firewall and 'sm.peers.address'."
      - eval_time: 6m
        alertname: SmJobFailing
        exp_alerts:
          - exp_labels: { severity: warning, sm_service: orders, sm_job: export }
            exp_annotations:
              summary: "Job export of orders fails"
              description: "Its last run has failed for at least one shard. GET /actuator/jobs?job=NAME shows which. The log has the exception."
      - eval_time: 6m
        alertname: SmJobOverdue
        exp_alerts:
          - exp_labels: { severity: warning, sm_service: orders, sm_job: export }
            exp_annotations:
              summary: "Job export of orders is overdue"
              description: "A run is due and does not start. Its shard has no owner, or it waits for other runs. GET /actuator/jobs?job=NAME shows the shard."
      - eval_time: 3m
        alertname: SmInstanceLost
        exp_alerts:
          - exp_labels: { severity: warning, sm_service: orders }
            exp_annotations:
              summary: "An instance of orders was lost"
              description: "Its session ended while it owned shards, and other instances took them over. Check why it ended: the controller's log names the instance."
      - eval_time: 6m30s
        alertname: SmStoreErrors
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: "50% of the requests of a to the coordination store fail"
              description: "If the store does not respond for sm.coordination.session-ttl, the instance releases its shards."
      - { eval_time: 1m, alertname: SmSessionLost, exp_alerts: [] }
      - eval_time: 4m
        alertname: SmSessionLost
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: "a has no session and owns no shards"
              description: "It could not reach the coordination store for a minute. The health indicator 'sm' of the instance shows the reason. Then check the store."
      - { eval_time: 6m, alertname: SmNoController, exp_alerts: [] }
      - eval_time: 6m
        alertname: SmShardsUnplaced
        exp_alerts:
          - exp_labels: { severity: critical, sm_service: orders }
            exp_annotations:
              summary: "7 shards of orders have no owner"
              description: "GET /actuator/shards shows the reason: no participant has the tags, the pinned participant is not running, or all are full."
      - eval_time: 4m
        alertname: SmNodeDown
        exp_alerts:
          - exp_labels: { severity: critical, pool: default, node: n2 }
            exp_annotations:
              summary: "Node n2 of pool default does not respond"
              description: "Operations on its keys fail. All other keys work. Restart or repair the node."
  - interval: 1m
    input_series:
      - { series: 'sm_state_losses_total{job="carts", instance="a"}', values: '0x15 1x5' }
      - { series: 'sm_state_losses_total{job="new", instance="b"}', values: '_x15 1x5' }
      - { series: 'sm_state_losses_total{job="long-ago", instance="c"}', values: '1x20' }
    alert_rule_test:
      - eval_time: 20m
        alertname: SmStateLost
        exp_alerts:
          - exp_labels: { severity: warning, job: carts }
            exp_annotations:
              summary: "Write-behind states of carts may have lost their last updates"
              description: "An instance ended without its last write. The health indicator 'sm' and the log name the shards."
          - exp_labels: { severity: warning, job: new }
            exp_annotations:
              summary: "Write-behind states of new may have lost their last updates"
              description: "An instance ended without its last write. The health indicator 'sm' and the log name the shards."
  - interval: 1m
    input_series:
      - { series: 'sm_inbox_oldest_age_seconds{job="orders", inbox="mails", instance="a"}', values: '0+60x10' }
      - { series: 'sm_inbox_oldest_age_seconds{job="orders", inbox="mails", instance="b"}', values: '0+60x10' }
      - { series: 'sm_inbox_oldest_age_seconds{job="orders", inbox="timeouts", instance="a"}', values: '2x10' }
    alert_rule_test:
      - { eval_time: 5m, alertname: SmInboxDelayed, exp_alerts: [] }
      - eval_time: 8m
        alertname: SmInboxDelayed
        exp_alerts:
          - exp_labels: { severity: warning, job: orders, inbox: mails }
            exp_annotations:
              summary: "A message in inbox mails of orders has been due for over five minutes"
              description: "Its listener fails or is too slow, or its shard has no owner. GET /actuator/inboxes shows the messages that fail."
  - interval: 1m
    input_series:
      - { series: 'sm_call_seconds_count{job="shop", method="carts.add", outcome="success"}', values: '0+480x10' }
      - { series: 'sm_call_seconds_count{job="shop", method="carts.add", outcome="not-executed"}', values: '0+60x10' }
      - { series: 'sm_call_seconds_count{job="shop", method="carts.add", outcome="unknown"}', values: '0+60x10' }
      - { series: 'sm_call_slow{job="shop"}', values: '300x10' }
      # neither the application's own exceptions nor one bad minute fire an alert
      - { series: 'sm_call_seconds_count{job="calm", method="bids.add", outcome="exception"}', values: '0+600x10' }
      - { series: 'sm_call_seconds_count{job="calm", method="bids.add", outcome="unknown"}', values: '0x4 300x5' }
      - { series: 'sm_call_slow{job="calm"}', values: '0x4 300 0x4' }
    alert_rule_test:
      - eval_time: 10m
        alertname: SmCallsSlow
        exp_alerts:
          - exp_labels: { severity: warning, job: shop }
            exp_annotations:
              summary: "50% of the calls of shop take a second or more"
              description: "The console shows the busiest keys with their waits. Look for a hot key, a slow method or a slow database."
      - eval_time: 10m
        alertname: SmCallsRefused
        exp_alerts:
          - exp_labels: { severity: critical, job: shop, method: carts.add }
            exp_annotations:
              summary: "20% of the calls of carts.add in shop are refused or get no answer"
              description: "The console shows their keys, and the callers' logs give the reason. Look for a hot key, or an owner that is overloaded or cannot be reached."
