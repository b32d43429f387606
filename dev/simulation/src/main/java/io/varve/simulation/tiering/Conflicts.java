// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.varve.metadata.topic.TieringConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.replication.Partition;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.mirror.Batch;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An operator who applies the manual's remedy to each conflict that a fault explains (O4). L14 accepts no conflict, so
 * a run fails if a conflict has no explanation, or if its remedy does not work.
 */
public final class Conflicts {
    private static final Pattern TRIM = Pattern.compile("delete the records below offset (\\d+)");

    private final TierChecks checks;
    private final Replicas replicas;
    private final TierWriter writer;
    private final SimOperator operator;

    public Conflicts(TierChecks checks, Replicas replicas, TierWriter writer, SimOperator operator) {
        this.checks = checks;
        this.replicas = replicas;
        this.writer = writer;
        this.operator = operator;
    }

    /** Takes the next step of each remedy. Any step can fail, so the caller repeats this. */
    public void resolve() {
        for (TierLog log : checks.liveLogs()) {
            Partition leader = replicas.leader(log.id);
            Backup backup = checks.backup(log);
            if (log.hadRemedy && !log.topic.isTiered()) {
                operator.setConfigs(log.topic, Map.of(TieringConfigs.ENABLE, "true"));
            } else if (leader != null && backup != null) {
                leader.tierStatus()
                        .map(status -> status.remote().conflict())
                        .filter(conflict -> !conflict.isEmpty())
                        .ifPresent(conflict -> resolve(log, leader, backup, conflict));
            }
        }
    }

    private void resolve(TierLog log, Partition leader, Backup backup, String conflict) {
        Matcher trim = TRIM.matcher(conflict);
        if (log.isCompacted() && hasLostUploadedBatch(log, backup)) { // O16
            noteRemedy(log, "conflicts resolved by a new prefix");
            operator.setConfigs(
                    log.topic, Map.of(TieringConfigs.ENABLE, "false", TieringConfigs.DELETE_ON_DISABLE, "true"));
        } else if (trim.find() && isGapExplained(log, backup, Long.parseLong(trim.group(1)))) {
            closeGap(log, leader, Long.parseLong(trim.group(1)));
        }
    }

    /** Only the link trims a mirror (X4), and neither while it is paused nor to the start of an earlier source. The operator then deletes it for a new copy (X14). */
    private void closeGap(TierLog log, Partition leader, long offset) {
        boolean isAdopted = log.topic.mode().isMirror() && log.hadRetention;
        if (log.topic.mode().pause().isPresent() || isAdopted) {
            noteRemedy(log, "conflicts resolved by a new mirror");
            operator.deleteTopic(log.topic);
        } else if (!log.topic.mode().isMirror()) {
            noteRemedy(log, "conflicts resolved by a trim");
            writer.trim(log, leader, offset);
        }
    }

    private void noteRemedy(TierLog log, String counter) {
        if (!log.hadRemedy) {
            checks.count(counter);
        }
        log.hadRemedy = true;
    }

    /** O8: the earlier leader's retention by size has counted uncommitted batches, which this leader does not have. */
    private static boolean hasShrunkBelowRetention(TierLog log, long localStart) {
        long limit = TopicConfigCatalog.number(log.topic, TopicConfigCatalog.RETENTION_BYTES);
        long kept = log.history.between(localStart, Long.MAX_VALUE).stream()
                .mapToLong(batch -> batch.bytes().remaining())
                .sum();
        return kept < limit && kept + log.uncommittedBytes >= limit;
    }

    private static boolean hasLostUploadedBatch(TierLog log, Backup backup) {
        Batch last = backup.history().at(backup.endOffset() - 1);
        return last != null && !log.history.has(last);
    }

    /** O8: one leader has expired the records below the local start, and a hold (O15) or this leader's clock keeps some. */
    private boolean isGapExplained(TierLog log, Backup backup, long localStart) {
        if (localStart <= backup.endOffset() || localStart > log.startOffset) {
            return false;
        }
        long leaderMillis = checks.bounds.earliestMillis(log.partition().leader());
        return log.expiredBeforeHold >= 0
                || hasShrunkBelowRetention(log, localStart)
                || localStart <= log.sourceStart.getAsLong() // O20
                // After the clocks were corrected, what was stamped during their jump lies in this leader's future.
                || log.expiredFrom(backup.startOffset(), log.history, leaderMillis, stamp -> stamp) < localStart;
    }
}
