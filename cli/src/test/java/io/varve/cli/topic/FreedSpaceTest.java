// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.DeleteRecordsResult;
import java.util.List;
import org.junit.jupiter.api.Test;

class FreedSpaceTest {
    private static final DeleteRecordsResult WITHOUT_LEADER = DeleteRecordsResult.getDefaultInstance();

    @Test
    void shouldAddUpThePartitions() {
        assertThat(FreedSpace.sentence(List.of(freed(1L << 30), freed(1 << 29), freed(0))))
                .startsWith("The trim frees 1.5 GiB on the leaders' disks");
        assertThat(FreedSpace.cell(freed(1 << 29))).isEqualTo("512.0MiB");
    }

    @Test
    void shouldSayWhyATrimFreesNothing() {
        assertThat(FreedSpace.sentence(List.of(freed(0)))).contains("frees no disk space", "segment");
    }

    @Test
    void shouldNotTakeAMissingAnswerForZero() {
        assertThat(FreedSpace.cell(WITHOUT_LEADER)).isEqualTo("unknown");
        assertThat(FreedSpace.sentence(List.of(freed(0), WITHOUT_LEADER))).contains("is unknown");
        assertThat(FreedSpace.sentence(List.of(freed(1 << 20), WITHOUT_LEADER))).contains("at least 1 MiB");
    }

    private static DeleteRecordsResult freed(long bytes) {
        return DeleteRecordsResult.newBuilder().setFreedBytes(bytes).build();
    }
}
