# Alerting rules for Sedge. Name this file under `rule_files` in prometheus.yml, and scrape /metrics of every node
# (client port + 79) in a job named "sedge". With several meshes, give each its own job whose name starts with "sedge".
# A secured node shows the series of groups, links and sites only after a login (docs/reference/monitoring.md).
groups:
  - name: sedge
    rules:
      - alert: SedgeNodeDown
        expr: up{job=~"sedge.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot reach the Sedge node {{ $labels.instance }}."

      - alert: SedgeUnhealthy
        expr: sedge_healthy == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports a problem that needs action."
          description: "`sedge cluster health` names the problem and says what to do."

      - alert: SedgeRecordsLost
        expr: max by (job) (sedge_losses) > 0
        labels: {severity: critical}
        annotations:
          summary: "Records are lost that a reader was to get."
          description: "`sedge loss list` says which and why. `sedge loss ack` ends this alert."

      - alert: SedgeUnavailable
        expr: max by (job, kind) (sedge_health_problems{kind=~"no_majority|partition_without_leader|too_few_in_sync"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The mesh rejects some requests: {{ $labels.kind }}."
          description: "Start the nodes that are down. `sedge cluster health` names them."

      - alert: SedgeUnderReplicated
        expr: max by (job) (sedge_under_replicated_partitions) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions have fewer in-sync replicas than replicas."

      - alert: SedgeRecordsDamaged
        expr: sedge_health_problems{kind=~"records_damaged|replica_damaged|quarantine"} > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports damaged records that no replica has repaired."
          description: "`sedge cluster health` names the partition and the node."

      - alert: SedgeDiskCorruptsData
        expr: increase(sedge_repaired_records_total[1d]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} repaired damaged records from a replica. Its disk may be failing."

      - alert: SedgeDiskFull
        expr: sedge_disk_full == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no space for its next log segment."
          description: "Free space, lower the retention or delete topics. sedge_topic_bytes shows the largest topics."

      - alert: SedgeDiskFillingUp
        expr: >-
          predict_linear(sedge_disk_free_bytes[6h], 24 * 3600) < 0
          or predict_linear(sedge_disk_used_bytes[6h], 24 * 3600) > (sedge_disk_budget_bytes > 0)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "At the current rate the disk of {{ $labels.instance }}, or its budget, is full within a day."

      - alert: SedgeNearLimit
        expr: max by (job, limit) (sedge_limit_used_ratio) >= 0.8
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The limit {{ $labels.limit }} is {{ $value | humanizePercentage }} full."
          description: "`sedge cluster health` says how to free it."

      - alert: SedgeAtLimit
        expr: max by (job) (sedge_health_problems{kind="at_limit"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A full limit rejects requests. `sedge cluster health` names it and says how to free it."

      - alert: SedgeGroupLagGrowing
        expr: >-
          max by (job, group, topic) (sedge_group_lag) > 1000
          and max by (job, group, topic) (deriv(sedge_group_lag[15m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} is {{ $value }} records behind in {{ $labels.topic }} and falls further behind."

      - alert: SedgeLinkStalled
        expr: max by (job, link) (sedge_link_stalled) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Link {{ $labels.link }} is stalled. `sedge link describe {{ $labels.link }}` shows why."

      - alert: SedgeSiteSilent
        expr: max by (job, site) (sedge_site_overdue) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The hub misses the site {{ $labels.site }}. `sedge site describe {{ $labels.site }}` shows its last report."

      - alert: SedgeSiteProblem
        expr: max by (job, site) (sedge_site_problems) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The site {{ $labels.site }} reports problems. `sedge site describe {{ $labels.site }}` names them."

      - alert: SedgeLeadersFlapping
        expr: sum by (job) (changes(sedge_elections_total[30m])) > 10
        labels: {severity: warning}
        annotations:
          summary: "Partition leaders change again and again. Look for node_dead in the logs of the nodes."

      - alert: SedgeClockOff
        expr: max by (job) (sedge_health_problems{kind="clock_off"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The clock of a node differs from the others. `sedge cluster health` names the node."
