// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.group.machine.GroupRecord;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GroupExemptionsTest {
    private final LossyLogs logs = new LossyLogs();
    private final GroupTruth truth = logs.evidence.groups;
    private final GroupChecks events = new GroupChecks(logs.evidence, List.of(new ReadersApart(logs.evidence)));
    private final GroupRecord joined = new GroupRecord.Member("g", "a", 1, Set.of(), Set.of());
    private final GroupRecord assigned =
            new GroupRecord.Member("g", "a", 2, Set.of(new GroupRecord.Part(logs.data.id.topicId(), 0)), Set.of());

    GroupExemptionsTest() {
        events.joins("g", "a", List.of("t"));
        truth.committed(joined);
        truth.committed(assigned);
        events.takes("g", "a", logs.data.id);
    }

    @Test
    void shouldExcuseASecondReaderOnlyUntilALostAssignmentIsStoredAgain() {
        truth.cut("g", List.of(joined));
        events.takes("g", "b", logs.data.id);
        assertThat(logs.fired()).isEmpty();

        truth.committed(assigned);
        events.takes("g", "b", logs.data.id);

        assertThat(logs.fired()).containsExactly("I28");
    }

    @Test
    void shouldCheckAMemberWhoseRecordsSurviveALoss() {
        truth.cut("g", List.of(joined, assigned));

        events.takes("g", "b", logs.data.id);

        assertThat(logs.fired()).containsExactly("I28");
    }
}
