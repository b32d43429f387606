// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.checkpoint.GroupOffsets.Offset;
import io.varve.broker.checkpoint.OffsetCheckpoint.End;
import io.varve.broker.checkpoint.OffsetCheckpoint.Plan;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class OffsetCheckpointTest {
    private static final NamedPartition ORDERS = new NamedPartition("orders", 0);
    private static final long DAY_MILLIS = 86_400_000;

    private final OffsetCheckpoint checkpoint = new OffsetCheckpoint(DAY_MILLIS);

    private Plan plan(Offset local, Offset source, long end, long nowMillis) {
        return checkpoint.plan(
                GroupOffsets.ofConsumers("app", false, new TreeMap<>(Map.of(ORDERS, local))),
                GroupOffsets.ofConsumers("app", false, new TreeMap<>(Map.of(ORDERS, source))),
                Map.of(ORDERS, new End(new UUID(1, 1), end)),
                nowMillis);
    }

    private static Offset at(long offset) {
        return new Offset(offset, "");
    }

    private static List<Long> written(Plan plan) {
        return plan.copy() == null
                ? List.of()
                : plan.copy().changes().stream().map(OffsetCopy.Change::offset).toList();
    }

    @Test
    void shouldRewriteUnchangedOffsetsAtFirstAndThenDaily() {
        Plan first = plan(at(5), at(5), 10, 0);
        checkpoint.done(first, 0);

        assertThat(written(first)).containsExactly(5L);
        assertThat(written(plan(at(5), at(5), 10, DAY_MILLIS - 1))).isEmpty();
        assertThat(written(plan(at(5), at(5), 10, DAY_MILLIS))).containsExactly(5L);
    }

    @Test
    void shouldCopyMetadataThatChangesAlone() {
        checkpoint.done(plan(at(5), at(5), 10, 0), 0);

        assertThat(plan(at(5), new Offset(5, "stream time"), 10, 1).copy().changes())
                .extracting(OffsetCopy.Change::metadata)
                .containsExactly("stream time");
    }

    @Test
    void shouldRememberAResetUntilItIsWritten() {
        checkpoint.done(plan(at(5), at(5), 10, 0), 0);

        assertThat(written(plan(at(5), at(1), 10, 1))).containsExactly(1L);
        assertThat(written(plan(at(5), at(1), 10, 2))).containsExactly(1L);
    }

    @Test
    void shouldNotMoveBackToALowerEndOrBelowTheStartOfAQueuesLog() {
        checkpoint.done(plan(at(5), at(5), 10, 0), 0);

        for (Plan plan : List.of(plan(at(5), at(8), 3, 1), plan(new Offset(5, "", true), at(2), 10, 1))) {
            assertThat(written(plan)).isEmpty();
            assertThat(plan.skipped()).isEmpty();
        }
    }
}
