// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static io.varve.proto.HealthReason.Severity.LOCAL;
import static io.varve.proto.HealthReason.Severity.NOTICE;
import static io.varve.proto.HealthReason.Severity.PROBLEM;
import static io.varve.proto.HealthReason.Severity.TOLERATED;

import io.varve.proto.v1.ClusterProblem;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The reasons that {@code varve cluster health}, {@code varve why} and {@code varve mirror status} report, each with its severity, its
 * alerts and, if it is the same in every case, its next step.
 *
 * <p>{@code HealthReferenceTest} generates the manual's tables from this file. A comment that names a section begins its
 * table, and a constant without a comment shares the row above it.
 */
public enum HealthReason {
    // docs/reference/health.md#problems

    // No majority of the voters is reachable.
    // [Restore the metadata quorum](../operations/recovery.md#restore-the-metadata-quorum). Offline partitions are
    // missing from the metrics until then.
    QUORUM_UNAVAILABLE(PROBLEM, "VarveNoController"),
    // This node is stalled or cut off from the quorum, which may still work. Ask another node for the cause.
    METADATA_STALE(PROBLEM),
    // This node reaches no other node, so it cannot tell whether they are down or it is cut off. Ask another node.
    // JSON output and the console count the other nodes as down.
    PEERS_UNREACHABLE(PROBLEM),
    // The probe was not committed and applied within 3 s. If other nodes say the same, check the disks and the load of
    // the voters.
    COMMIT_UNCONFIRMED(PROBLEM),
    // A part of one node made no progress while other nodes worked.
    // [Repair the stalled node](../operations/slow-nodes.md#repair-a-stalled-node).
    BROKER_STALLED(PROBLEM, "VarveNodeStalled"),
    // A node reports that this part has made no progress for 5 s, or while the probe failed.
    // [Repair it](../operations/slow-nodes.md#repair-a-stalled-node). If all nodes report it, check the storage or
    // network that they share.
    DISK_STALLED(PROBLEM, "VarveNodeStalled"),
    THREAD_STALLED(PROBLEM, "VarveNodeStalled"),
    LINK_STALLED(PROBLEM, "VarveNodeStalled"),
    METADATA_STALLED(PROBLEM, "VarveNodeStalled"),
    // A live node is starting, or did not report within 3 s, so its problems are unknown. If this lasts, proceed as
    // for `BROKER_DOWN`.
    REPORT_MISSING(PROBLEM),
    // A node works, but this machine cannot connect to it. Check the firewall, the route and the advertised address.
    // Through a tunnel to one node, add `--no-connection-check`.
    UNREACHABLE_FROM_CLIENT(PROBLEM),
    // Start the voter, check its Raft port, or
    // [replace the machine](../runbooks/failed-disk.md#replace-a-lost-machine).
    VOTER_UNREACHABLE(PROBLEM),
    // A voter runs without its vote. [Recover the lost voter](../runbooks/failed-disk.md#recover-a-lost-voter).
    DISK_LOST(PROBLEM, "VarveReplicaDamaged", "`varve quorum replace {node}`"),
    // A voter has stopped, because its disk is full or has failed. The node still serves its partitions.
    // [Free space, or repair the disk](../runbooks/full-disk.md#a-voter-cannot-write).
    VOTER_CANNOT_WRITE(
            PROBLEM,
            "VarveVoterCannotWrite",
            "free space on that disk, or repair it; the voter returns by itself (docs/runbooks/full-disk.md)"),
    // After `connection refused`, start the node. After `no response` or a timeout, it may be running: check its
    // machine, resume the process or restore its network. After `unknown host`, start the node or repair its DNS name.
    BROKER_DOWN(PROBLEM, "VarveNodeSilent"),
    // Leaders cannot replicate to a live node. Repair the host name, peer port or certificate that the error names.
    // While no replica is out of sync, it is only a notice, after 10 s.
    LINK_DOWN(PROBLEM),
    // [Recover from the disk error](../runbooks/failed-disk.md#recover-from-a-disk-error).
    KAFKA_STORAGE_ERROR(PROBLEM, "VarveDiskOffline"),
    // [Free disk space](../runbooks/full-disk.md). The first alert also fires below 10% of free space.
    DISK_NEARLY_FULL(PROBLEM, "VarveDiskFills", Advice.FREE_SPACE),
    DISK_FULL(PROBLEM, "VarveDiskFull", Advice.FREE_SPACE),
    // A node refuses new state, or failed allocations break its connections.
    // [Add memory, or delete state](../runbooks/memory.md).
    STATE_MEMORY_EXHAUSTED(TOLERATED, "VarveStateMemoryExhausted"),
    DIRECT_MEMORY_EXHAUSTED(TOLERATED, "VarveDirectMemoryExhausted"),
    // A node's heap cannot hold the stored [schemas](schemas.md#limits), so it serves none. Restart it with more
    // memory.
    SCHEMAS_NOT_LOADED(TOLERATED, "", "restart the node with a larger VARVE_MEMORY"),
    // [Repair or remove the node](../operations/slow-nodes.md#repair-a-slow-node).
    BROKER_SLOW(TOLERATED, "VarveNodeSlow"),
    // A replica cannot read a range of offsets, and is fetching it from another copy. It stays in the ISR. If this
    // lasts, read the node's log.
    REPLICA_HOLE(TOLERATED, "VarveReplicaDamaged"),
    // No reachable replica can repair a hole, so consumers stop at it. Start the nodes that the message names. If no
    // copy is left, [accept the loss of that range](../runbooks/corrupt-files.md).
    NO_INTACT_COPY(TOLERATED, "VarveNoIntactCopy"),
    // [Check that the corrupt replica is rebuilt](../runbooks/corrupt-files.md).
    REPLICA_DAMAGED(PROBLEM, "VarveReplicaDamaged"),
    // A periodic task, such as retention or compaction, keeps failing. Remove the cause that the message names.
    TASK_FAILED(
            PROBLEM,
            "VarveTaskFails",
            "remove the cause that the message names; the log of node {node} has the details"),
    // [A compression codec cannot be loaded](../runbooks/node-does-not-start.md#a-compression-codec-cannot-be-loaded).
    UNSUPPORTED_COMPRESSION_TYPE(
            PROBLEM,
            "",
            "restart node {node} with VARVE_JAVA_OPTS_NODE=-Djava.io.tmpdir=DIRECTORY, using a writable directory that is mounted without noexec"),
    // [Recover the offline partitions](../runbooks/offline-partition.md).
    LEADER_NOT_AVAILABLE(PROBLEM, "VarvePartitionsOffline"),
    // Start the missing nodes.
    NOT_ENOUGH_REPLICAS(PROBLEM, "VarvePartitionsUnderMinIsr"),
    // Replicas are out of sync, usually because a node is down or slow. `varve why TOPIC` shows whether they are
    // catching up. Afterwards, search the logs for `from the ISR`.
    UNDER_REPLICATED(PROBLEM, "VarvePartitionsUnderReplicated VarveFollowerBehind"),
    // A transaction has exceeded `transaction.max.timeout.ms` by five minutes. The alert fires for any that is open
    // for ten minutes. [End the transaction](../runbooks/blocked-transaction.md).
    HANGING_TRANSACTION(
            PROBLEM,
            "VarveTransactionOpenTooLong",
            "`varve why TOPIC:PARTITION` finds the cause, and prints the command that ends it"),
    // A node cannot use the [remote store](../guides/tiered-storage.md). Repair the store, object or setting that the
    // message names. Until then remote records may be unreadable, and the local logs may grow.
    REMOTE_STORE_ERROR(TOLERATED, "VarveRemoteStoreErrors"),
    // A partition's log disagrees with the store, so it uploads and deletes nothing.
    // [Resolve the conflict](../guides/tiered-storage.md).
    REMOTE_CONFLICT(TOLERATED, "VarveRemoteConflict"),
    // Records have waited for twice `remote.upload.interval.ms` plus five minutes. End the open transaction that
    // `varve why TOPIC` names, or check the store's throughput.
    REMOTE_UPLOAD_BEHIND(TOLERATED, "VarveRemoteUploadBehind"),
    // A node cannot fetch the OpenID provider's keys. It [keeps those that it has](single-sign-on.md#keys-and-outages)
    // for six hours, but loses them in a restart.
    OIDC_PROVIDER_UNAVAILABLE(
            PROBLEM,
            "",
            "make the provider reachable from node {node}, which retries by itself; restart it only to correct"
                    + " its oidc settings, because it then loses the keys that it has"),
    // A node's certificate is expired or revoked, or its TLS files do not match.
    // [Renew it](../operations/certificates.md#renew-a-certificate).
    CERTIFICATE_PROBLEM(PROBLEM, "", Advice.RENEW_CERTIFICATE),

    // docs/reference/health.md#notices

    // Follow the [reassignment](../operations/scaling.md#partition-reassignment).
    REASSIGNMENT(NOTICE),
    // A node has left ISRs repeatedly or held up writes, so it must first keep up for 30 s to 4 minutes. The time left
    // is the longest of up to eight replicas; `varve why TOPIC` shows it by partition.
    REJOIN_DELAYED(NOTICE),
    // The controller says what [self-healing](../operations/self-healing.md) does or waits for.
    HEALING(NOTICE, "", "`varve reassign status` shows the reassignments in progress"),
    // Restart the [drained](../operations/rolling-restart.md#drain-a-node-for-maintenance) node, or run
    // `varve broker drain ID --undo`.
    BROKER_DRAINED(NOTICE),
    // A [decommission](../operations/scaling.md#decommission-a-broker) is unfinished, or a decommissioned node was
    // started again. Repeat `varve broker remove ID`, or add `--undo` to keep the node.
    BROKER_LEAVING(NOTICE),
    BROKER_REJOINED(NOTICE),
    // A node's clock differs from the [cluster time](../operations/clocks.md) by more than 5 s. The node uses the
    // cluster time instead. Synchronize its clock with NTP.
    CLOCK_SKEW(NOTICE, "VarveClockSkew", "synchronize the clock of node {node} with NTP; the node needs no restart"),
    // At its [current trend](../operations/monitoring.md#forecast-disk-space), a node's disk will be full within a
    // day. [Free disk space](../runbooks/full-disk.md) before then.
    DISK_FILLING(
            NOTICE, "VarveDiskFullSoon", "`varve topic describe TOPIC` shows a topic's size; " + Advice.FREE_SPACE),
    // A topic allows [larger batches](resources.md#large-records) than a node accepts as a leader. Give the node the
    // memory that the notice names, or lower the topic's `max.message.bytes`.
    BATCH_LIMIT_LOW(NOTICE, "", "until then, `varve broker drain {node}` lets other nodes lead"),
    // A node has refused batches or connections in the last ten minutes. Raise `max.message.bytes` or
    // `connections.per.address`.
    BATCH_TOO_LARGE(NOTICE, "", "raise the topic's max.message.bytes, or make the client send smaller batches"),
    CONNECTIONS_PER_ADDRESS(
            NOTICE, "", "raise connections.per.address if many clients share a gateway or a load balancer"),
    // A node has refused connections in the last ten minutes, to keep file descriptors for its logs. Close idle
    // connections, or [raise the limit on open files](resources.md#open-files).
    OPEN_FILE_LIMIT(NOTICE, "", "close idle connections, or raise the limit on open files and restart the node"),
    // A node has refused something at an [MQTT limit](limits.md#mqtt) in the last ten minutes. The message names the
    // limit to raise.
    MQTT_PACKET_TOO_LARGE(NOTICE, "", "raise the limit that the message names, on every node"),
    MQTT_CONNECTION_REFUSED(NOTICE, "", "raise the limit that the message names, or add nodes"),
    MQTT_PUBLISH_REFUSED(NOTICE, "", "raise the limit that the message names, or slow the publishers down"),
    MQTT_RETAINED_LIMIT(NOTICE, "", "raise the limit that the message names, or run `varve mqtt retained delete`"),
    // A node's [scrub](../runbooks/corrupt-files.md) has not finished its pass within a week, so damage may stay
    // undetected. Raise `scrub.bytes.per.second` with `varve config set cluster`; each MiB/s covers 590 GiB in a week.
    SCRUB_OVERDUE(
            NOTICE,
            "VarveScrubOverdue",
            "raise the rate with `varve config set cluster scrub.bytes.per.second=BYTES`; each MiB/s covers 590 GiB in a week"),
    // [Finish the upgrade](../operations/upgrade.md).
    FEATURE_LEVEL(NOTICE),
    // [Check and acknowledge the possible loss](../runbooks/offline-partition.md#acknowledge-a-data-loss-notice).
    DATA_LOSS(NOTICE, "VarveRecordsLost"),
    // A re-formed quorum has fewer than three voters. Run `varve quorum add NODE`.
    QUORUM_RECOVERED(NOTICE),
    // A committed offset is beyond the log end offset. Run
    // `varve group reset-offsets GROUP -t TOPIC:PARTITION --to OFFSET --execute` before the log grows past it, which
    // ends the notice.
    OFFSET_BEYOND_END(NOTICE),
    // An internal topic was created with fewer than three nodes. Run
    // `varve reassign apply --topic TOPIC --replicas 3`.
    OFFSETS_TOPIC_FEW_REPLICAS(NOTICE),
    TRANSACTIONS_TOPIC_FEW_REPLICAS(NOTICE),
    QUEUE_STATE_TOPIC_FEW_REPLICAS(NOTICE),
    MQTT_STATE_TOPIC_FEW_REPLICAS(NOTICE),
    // A partition has, or will have, fewer replicas than `min.insync.replicas`. Cancel the reassignment, add replicas,
    // or lower the config.
    REPLICAS_BELOW_MIN_ISR(NOTICE),
    // A group's backlog has reached 80% of `retention.ms` or `retention.bytes`. Raise the retention, let the group
    // catch up, or delete it.
    GROUP_RETENTION_NEAR(NOTICE),
    // Records were [deleted before a group read them](../guides/consumer-groups.md#when-retention-overtakes-a-group),
    // so its consumers fail. Run the reset that the notice prints, or delete the group.
    GROUP_RECORDS_DELETED(NOTICE),
    // A node that was short of memory has [evicted idle groups](consumer-groups.md#idle-groups) in the last seven
    // days. Its log has their offsets.
    GROUPS_EVICTED(
            NOTICE,
            "",
            "the log of node {node} has their offsets, for `varve group reset-offsets GROUP --to file:NAME`;"
                    + " delete unused groups, or raise VARVE_MEMORY"),
    // A port beyond loopback has no authentication, or ACLs are not enforced.
    // [Enable both](../security.md#start-a-secure-cluster).
    UNPROTECTED(NOTICE),
    // [Renew the certificate](../operations/certificates.md#renew-a-certificate), or
    // [replace the CA](../operations/certificates.md#replace-the-ca) if the message names it.
    CERTIFICATE_EXPIRING(NOTICE, "VarveCertificateExpiring", Advice.RENEW_CERTIFICATE),
    // Remove [the entry](acls.md#acls-that-can-never-match) with the command in the notice.
    ACL_NEVER_MATCHES(NOTICE),
    QUOTA_NEVER_MATCHES(NOTICE),
    USER_NEVER_MATCHES(NOTICE),
    // Clients have waited more than a second for a memory budget, whose three largest holders the message names. For
    // producers, check the ISR and the disk; stalled consumers are disconnected automatically. Otherwise,
    // [add memory](../operations/sizing.md#memory).
    PRODUCE_BUDGET_EXHAUSTED(NOTICE, "VarveBudgetExhausted"),
    READ_BUDGET_EXHAUSTED(NOTICE, "VarveBudgetExhausted"),
    // Only a node of release 0.6.0 reports it, which deletes records with old timestamps at once. Finish the upgrade.
    EXPIRED_ON_ARRIVAL(NOTICE),
    // A client exceeds its [quota](../operations/tenants.md#quotas). Slow it down, or raise the quota.
    CLIENT_THROTTLED(NOTICE),
    // No record of a tiered topic expires, usually after a restore or a quorum recovery. Check its retention, and
    // unset `remote.retention.hold`; `varve remote release` does so for all topics.
    REMOTE_RETENTION_HELD(NOTICE, "VarveRemoteRetentionHeld"),
    // A topic refuses producers until its [restore](backup.md#if-a-restore-does-not-finish) ends, or uploads nothing
    // because it sets `remote.log.copy.disable`.
    REMOTE_RESTORING(NOTICE),
    REMOTE_COPY_DISABLED(NOTICE),
    // A restore makes no progress. Correct what the message names, or delete the topic to cancel it.
    RESTORE_STALLED(NOTICE, "", "correct what the message names, or cancel the restore with `varve topic delete`"),
    // A node has not reached the end of the schema registry's topic for 30 s. Run `varve why _schemas:0`.
    SCHEMAS_STALE(NOTICE, "", "`varve why TOPIC:0` explains the state of the topic's partition"),
    // The registry has 90 % of its [limit](schemas.md#limits). Delete subjects permanently, or add memory.
    SCHEMAS_NEARLY_FULL(
            NOTICE, "", "delete unused subjects permanently, or restart the nodes with a larger VARVE_MEMORY"),
    // The registry only follows its topic, or cannot use some of its records. Check `varve schema status`, and
    // [adopt it](../guides/migrate-schemas.md#take-over-a-registrys-topic).
    SCHEMAS_READ_ONLY(NOTICE, "", "stop any other registry that writes the topic, and run `varve schema adopt TOPIC`"),
    SCHEMAS_SKIPPED(NOTICE, "", "`varve schema status` lists the records"),
    // Other topics are tiered, but the registry's is not. [Back it up](schemas.md#back-up-and-fail-over).
    SCHEMAS_NOT_BACKED_UP(NOTICE, "", "`varve topic alter TOPIC --set remote.storage.enable=true`"),
    // The controller cannot back up the configs and committed offsets of tiered topics. Repair the offline partitions,
    // coordinators or store errors.
    CHECKPOINT_STALE(
            NOTICE,
            "VarveRemoteCheckpointOld",
            "repair the offline partitions, coordinators or store errors that `varve cluster health` lists"),
    // A node lacks a gRPC or Kafka listener that others have, or has no listener for MQTT, MQTT over WebSocket or the
    // schema registry although others do. Add it to that node's `listeners`. Under Compose,
    // [keep the features in `.env`](../containers.md#optional-features).
    LISTENER_MISSING(NOTICE),

    // docs/reference/health.md#a-queue-does-not-advance

    // Start a worker, or delete the queue. The health check reports it once a job has waited for more than a day.
    QUEUE_WITHOUT_WORKERS(LOCAL, "VarveQueueBehind"),
    // Only in `varve why`: jobs have failed for good. List them with `varve queue dead`, and then redrive or remove
    // them.
    QUEUE_DEAD_LETTERS(NOTICE, "VarveQueueDeadLetters"),
    // Workers hold all the records that a partition allows. Check that they acknowledge them, or raise
    // `share.partition.max.record.locks`.
    QUEUE_LOCK_LIMIT(LOCAL),
    // The records that wait for one key have filled a limit. Have a worker accept or reject the named record.
    QUEUE_KEY_BLOCKED(LOCAL),
    // A partition has too many delayed or failed records to read new ones. Fix the failures, or raise
    // `queue.max.pending`.
    QUEUE_PENDING_LIMIT(LOCAL),
    // Unfinished records fill a node's memory for queues. Let workers finish them, or raise `VARVE_MEMORY`, or
    // `queue.pending.bytes` if you set it.
    QUEUE_NODE_LIMIT(LOCAL),
    // At least a tenth of the locks expire. Renew them, take fewer records at a time, or raise the lock duration.
    QUEUE_LOCKS_EXPIRING(LOCAL),
    // The dead-letter topic is missing or refuses writes. Repair or replace it.
    DEAD_LETTERS_NOT_COPIED(LOCAL),
    // An unfinished record has reached 80% of `retention.ms`, and the queue has `queue.holds.retention=false`. Raise
    // the retention, or add workers.
    QUEUE_RETENTION_NEAR(LOCAL),
    // The partition of the internal topic that stores the queue, group or transaction has no working leader. Run
    // `varve cluster health`.
    COORDINATOR_NOT_AVAILABLE(LOCAL),
    // The queue has discarded dead records. To [keep them](queues.md#dead-letters), unset its `queue.dead.letters`.
    QUEUE_RECORDS_DISCARDED(NOTICE),
    // A topic [keeps expired records for a queue](queues.md#retention-replay-and-deletion); with the second reason it
    // refuses writes, because a disk is nearly full. Start the queue's workers, delete it, or set its
    // `queue.holds.retention=false`.
    QUEUE_HOLDS_RETENTION(NOTICE, "VarveQueueHoldsRetention"),
    QUEUE_BLOCKS_WRITES(NOTICE, "VarveQueueHoldsRetention"),
    // A trim, `retention.bytes` or `queue.holds.retention=false` has deleted unfinished jobs. Produce them again if
    // they are needed, and raise the retention or add workers. The health check shows it for a day after a node has
    // first reported that count.
    QUEUE_RECORDS_EXPIRED(NOTICE, "VarveQueueLostRecords"),

    // docs/reference/health.md#a-group-does-not-advance

    // The group has a lag, but no members. Start its consumers. If they were evicted as too slow, the next step names
    // the setting to change.
    GROUP_WITHOUT_MEMBERS(LOCAL, "VarveGroupBehind"),
    // The coordinator has removed a member. The message has the cause, and the next step the remedy.
    MEMBER_EVICTED(NOTICE),
    // The group waits for the named member to release partitions. The member loses them when its rebalance timeout
    // expires.
    GROUP_RECONCILING(NOTICE),
    // The group has more members than partitions. Add partitions if all of them are to work.
    MEMBERS_WITHOUT_PARTITIONS(NOTICE),
    // Readers of committed records wait for a transaction that its producer may still end.
    // [Wait, or abort it](../runbooks/blocked-transaction.md).
    OPEN_TRANSACTION(NOTICE),
    // A transaction has ended, but the partition does not accept its marker. Restore the partition's in-sync replicas;
    // the coordinator retries.
    TRANSACTION_MARKER_PENDING(LOCAL),

    // docs/reference/health.md#a-link-does-not-advance

    // A link or a topic is not being copied. Look up [the reason of the pause](mirroring.md#paused-topics).
    MIRROR_PAUSED(LOCAL, "VarveMirrorTopicsPaused"),
    // A node cannot reach or read the source. Run `varve mirror check LINK`. If the source is lost,
    // [fail over](../runbooks/failover.md#fail-over).
    MIRROR_SOURCE_UNAVAILABLE(LOCAL, "VarveMirrorSourceUnavailable"),
    // The copied committed offsets are at least five minutes old. [Remove the blocker](mirroring.md#old-checkpoints)
    // that the message names.
    MIRROR_CHECKPOINT_OLD(LOCAL, "VarveMirrorCheckpointOld"),
    // A producer still writes to a promoted topic on the source. Move it, and copy those records yourself. Deleting
    // the link ends the report.
    MIRROR_SOURCE_WRITTEN(LOCAL, "VarveMirrorSourceWritten"),
    // A selected topic has no mirror, or lacks the source's partitions or configs. `varve mirror status` has the cause
    // and the next step.
    MIRROR_TOPIC_NOT_COPIED(LOCAL),
    // A link with `--cluster` cannot read the cluster state, has no copy from the last five minutes, or has promoted
    // only some topics. `varve mirror check LINK` tests the permission and the key.
    MIRROR_STATE_NOT_COPIED(LOCAL),
    // An item of the cluster state was left out, for the reason in the message.
    MIRROR_STATE_SKIPPED(NOTICE),
    // This cluster still has a copied ACL, group or other item that the source has [removed](mirroring.md#removals).
    MIRROR_REMOVED_ON_SOURCE(NOTICE),
    // The first copy of the committed offsets waits for the partition or transaction that the message names.
    MIRROR_NO_CHECKPOINT(NOTICE),
    // The source deleted records before they were copied. Raise its retention, or the link's throttle.
    MIRROR_OFFSETS_SKIPPED(NOTICE, "VarveMirrorOffsetsSkipped"),
    // A node did not report its part of the link's state. Check it with `varve broker list`.
    MIRROR_STATUS_INCOMPLETE(NOTICE),
    // Only in `varve why`: the topic is a mirror or was demoted, so it refuses producers.
    MIRROR_TOPIC(NOTICE),
    TOPIC_READ_ONLY(NOTICE),
    // Only in `varve why`: the message says what the copy of one partition waits for.
    MIRROR_PARTITION_WAITING(NOTICE),

    // docs/operations/mqtt.md#the-service

    // A partition of `__mqtt_state` has no leader, is loading or did not answer, so its clients are not served. If
    // this persists, run `varve why __mqtt_state`.
    MQTT_SHARD_UNAVAILABLE(LOCAL, "VarveMqttUnavailable"),
    // A route's topic was deleted, so publishes are refused. Remove the route and add it again; a recreated topic does
    // not inherit it.
    MQTT_ROUTE_WITHOUT_TOPIC(LOCAL),
    // A transaction has blocked delivery from a partition for 10 s. [End it](../runbooks/blocked-transaction.md), and
    // give transactional producers their own topic and route.
    MQTT_ROUTE_BLOCKED(LOCAL),
    // An undelivered message has reached 80% of `retention.ms` or `retention.bytes`. Raise the retention, connect the
    // client, or delete its session.
    MQTT_RETENTION_NEAR(LOCAL),
    // Retention or a trim deleted an undelivered message. Connect the client, or delete its session.
    MQTT_BACKLOG_DELETED(LOCAL),
    // Partitions of a route's topic or `__mqtt_state` are offline or below `min.insync.replicas`. Start the missing
    // nodes.
    MQTT_TOPIC_UNAVAILABLE(LOCAL),
    // A shard is 10 s behind. Add nodes, or route messages without subscribers with `--direction in`.
    MQTT_DELIVERY_BEHIND(LOCAL, "VarveMqttDeliveryBehind"),
    // All routes were removed, or a topic `mqtt` already existed. Run `varve mqtt route add '#' TOPIC`. The health
    // check reports this too if that topic was restored or promoted without `--cluster`.
    MQTT_NO_ROUTE(LOCAL),
    // Clients are refused during `varve remote restore --cluster`, and by a standby that has no MQTT state yet. Finish
    // the restore, or promote the link.
    MQTT_AWAITS_COPY(LOCAL),
    // No client has connected yet. Check that a node has an MQTT listener.
    MQTT_NOT_USED(NOTICE),

    // docs/operations/mqtt.md#one-client

    // The client never connected, was refused, or its session ended, as a clean session does with its connection.
    // Check the id, the CONNACK and `varve_mqtt_disconnects_total`.
    MQTT_SESSION_NOT_FOUND(LOCAL),
    // The message says why the last connection ended. Reconnect before the session expires.
    MQTT_CLIENT_OFFLINE(LOCAL),
    // Check that the client acknowledges messages, or raise its Receive Maximum and `mqtt.max.in.flight`.
    MQTT_WINDOW_FULL(LOCAL),
    // An unacknowledged message's timestamp is 10 s old. Check the client's network, handler and quota.
    MQTT_CLIENT_BEHIND(LOCAL),
    // Add a route with the direction `out` or `both`.
    MQTT_SUBSCRIPTION_WITHOUT_ROUTE(LOCAL),
    // The ACLs no longer allow a subscription. Grant the permission in the hint.
    MQTT_SUBSCRIPTION_DENIED(LOCAL),
    // The named limit refused subscriptions, which many clients do not report. Use wildcards or raise the limit, and
    // reconnect with a clean start.
    MQTT_SUBSCRIPTION_REFUSED(LOCAL, "", "`varve why mqtt-client/ID` names a limit, and `varve acl denied` an ACL"),
    // The client read too slowly for QoS 0. Make it faster, or use QoS 1.
    MQTT_MESSAGES_DROPPED(NOTICE),
    // Subscribe after each clean start, and check the SUBACK.
    MQTT_NO_SUBSCRIPTIONS(NOTICE),
    // Some subscribed names have a route with the direction `in`. Replace it if the client needs them.
    MQTT_ROUTE_INWARD(NOTICE),
    // The connection replaced one with the same client id. Give each device its own id.
    MQTT_SESSION_TAKEN_OVER(NOTICE);

    /** What a reason means for the cluster's health, for a rolling restart, and for {@code varve why}. */
    public enum Severity {
        /** The cluster is unhealthy, and a rolling restart waits. */
        PROBLEM,
        /**
         * The cluster is unhealthy, but a rolling restart continues. A slow node may stay slow, a restart is the
         * remedy for a lack of memory or for wrong settings of the remote store, and a hole may need an upgrade.
         */
        TOLERATED,
        /**
         * One queue, group, link or MQTT client does not work. This is a problem in its explanation, but only a
         * notice of the cluster, because a rolling restart must not wait for applications or for another cluster.
         */
        LOCAL,
        /** Everything works, but an operator should know. */
        NOTICE;

        public boolean makesUnhealthy() {
            return this == PROBLEM || this == TOLERATED;
        }
    }

    private static final class Advice {
        static final String FREE_SPACE =
                "trim or delete topics, lower their retention (local.retention.ms if tiered; with cleanup.policy=compact,delete"
                        + " if compacted), or give the node a larger disk";
        static final String RENEW_CERTIFICATE =
                "copy a new tls.crt and tls.key into the node's tls.directory, from your issuer or from `varve cert"
                        + " node {node} --names HOSTS`; if the CA expires, replace it (docs/security.md#replace-the-ca)";
    }

    private static final Map<String, Severity> SEVERITIES =
            Stream.of(values()).collect(Collectors.toMap(Enum::name, reason -> reason.severity));

    private final Severity severity;
    private final String alerts;
    private final String advice;

    HealthReason(Severity severity) {
        this(severity, "");
    }

    HealthReason(Severity severity, String alerts) {
        this(severity, alerts, "see the log of node {node}");
    }

    /** @param alerts the names of Prometheus' alerts, separated by spaces */
    HealthReason(Severity severity, String alerts, String advice) {
        this.severity = severity;
        this.alerts = alerts;
        this.advice = advice;
    }

    /** Any other reason is a problem: an error that an explanation passes on, or a reason of a later release. */
    public static Severity severityOf(ClusterProblem finding) {
        return SEVERITIES.getOrDefault(finding.getReason(), PROBLEM);
    }

    public Severity severity() {
        return severity;
    }

    public List<String> alerts() {
        return alerts.isEmpty() ? List.of() : List.of(alerts.split(" "));
    }

    /** Returns the next step for a finding on the given node. */
    public String advice(int nodeId) {
        return advice.replace("{node}", Integer.toString(nodeId));
    }

    public boolean matches(ClusterProblem finding) {
        return finding.getReason().equals(name());
    }

    /** Returns a finding of unknown age that counts no partitions. */
    public ClusterProblem finding(String subject, String message, String nextStep) {
        return finding(subject, message, -1, 0, nextStep);
    }

    /** @param sinceMs how long the condition has lasted; -1 if that is unknown */
    public ClusterProblem finding(String subject, String message, long sinceMs, int partitions, String nextStep) {
        return ClusterProblem.newBuilder()
                .setReason(name())
                .setSubject(subject)
                .setMessage(message)
                .setSinceMs(sinceMs)
                .setAffectedPartitions(partitions)
                .setNextStep(nextStep)
                .build();
    }
}
