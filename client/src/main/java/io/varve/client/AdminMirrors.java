// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Administrative operations for links, which copy topics and committed offsets from another cluster. Obtain an instance from
 * {@link Admin#mirrors}. {@link Admin} describes failures and threads. {@link #list} and {@link #describe} need DESCRIBE on the cluster,
 * and the others need a super user. Every operation can be repeated. Topics are selected by patterns, in which {@code *} stands for any
 * characters. Checking, creating, promoting and demoting may take 70 seconds, even if the client's request timeout is shorter.
 * <i>Thread-safe.</i>
 */
public interface AdminMirrors {
    /** Connects from every node to the source, and changes nothing. The link need not exist. */
    CompletableFuture<Report> check(String link, MirrorSettings settings);

    /** Runs {@link #check}, and creates the link. If the check finds a problem, the future fails with that problem's reason. */
    CompletableFuture<Report> create(String link, MirrorSettings settings);

    /** Replaces the link's settings. Topics that are mirrors already stay mirrors. */
    CompletableFuture<Void> alter(String link, MirrorSettings settings);

    /** Stops copying these topics, or the whole link if there are none. */
    CompletableFuture<Void> pause(String link, List<String> topics);

    /**
     * Continues copying these topics, or the link and all its topics if there are none.
     *
     * @param acceptLoss whether to continue although tombstones, markers or records that the source no longer has may be missing
     */
    CompletableFuture<Void> resume(String link, List<String> topics, boolean acceptLoss);

    /** Deletes a link that has no mirror topics. It deletes no topic. */
    CompletableFuture<Void> delete(String link);

    /** Describes all links, ordered by name. */
    CompletableFuture<List<MirrorLink>> list();

    /** Describes a link. The future fails if it does not exist. */
    CompletableFuture<MirrorLink> describe(String link);

    /**
     * Compares the configs, committed offsets and records of these topics, or of all if there are none, with the source's. Each difference
     * is a problem of the report. Each step may take 70 seconds, and the whole comparison has no timeout.
     *
     * @param full whether to compare all committed records, instead of the last MiB of each partition
     */
    CompletableFuture<Report> verify(String link, List<String> topics, boolean full);

    /**
     * Makes these mirror topics writable, or all if there are none, without losing or repeating a record. It takes at least five seconds.
     * While the source has producers or consumers, the future fails with the reason {@code PROMOTION_BLOCKED}, and nothing is changed.
     *
     * @param acceptLoss whether to promote although this cluster's retention would delete unread records, or a retention config or an item of the cluster state was refused
     */
    CompletableFuture<Promotion> promote(String link, List<String> topics, boolean acceptLoss);

    /** Returns what {@link #forcePromotion} may lose, and changes nothing. */
    CompletableFuture<Promotion> previewForcedPromotion(String link, List<String> topics);

    /** Makes mirror topics writable without the source. Records that were not copied are lost, and groups read records again. */
    CompletableFuture<Promotion> forcePromotion(String link, List<String> topics);

    /**
     * Copies the final offsets of a group or queue that has stopped on the source, and then excludes it from the link.
     *
     * @param force whether to keep the local offsets instead, for a group that has moved already
     */
    CompletableFuture<Promotion> promoteGroup(String link, String group, boolean force);

    /** Makes topics read-only, waits until their transactions have ended, and returns their names. */
    CompletableFuture<List<String>> demote(List<String> topics);

    /** Makes demoted topics writable again, and returns their names. */
    CompletableFuture<List<String>> undoDemotion(List<String> topics);

    /** The result of a check or a comparison, which has passed if there are no problems. <i>Immutable.</i> */
    record Report(List<MirrorFinding> problems, List<MirrorFinding> warnings) {
        public Report {
            problems = List.copyOf(problems);
            warnings = List.copyOf(warnings);
        }
    }

    /**
     * What was promoted. <i>Immutable.</i>
     *
     * @param topics the topics with their end offsets, and with their last known lag and checkpoint age
     * @param groups the groups and queues whose offsets are in this cluster
     * @param warnings what may be lost or repeated
     */
    record Promotion(List<MirrorLink.Topic> topics, List<String> groups, List<MirrorFinding> warnings) {
        public Promotion {
            topics = List.copyOf(topics);
            groups = List.copyOf(groups);
            warnings = List.copyOf(warnings);
        }
    }
}
