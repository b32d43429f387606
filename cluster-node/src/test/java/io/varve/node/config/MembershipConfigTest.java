// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.ratis.RaftSettings;
import io.varve.node.push.PushSettings;
import io.varve.replication.leader.LeaderSettings;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MembershipConfigTest {
    @ParameterizedTest
    @CsvSource({"1, 1, 2, 300", "3, 1, 2, 300", "15, 5, 10, 1500", "600, 200, 400, 3000"})
    void aLongerSessionTimeoutLengthensThoseOfReplicationAndRaft(int session, int stall, int link, int electionMillis) {
        double factor = new MembershipConfig(Duration.ofMillis(500), Duration.ofSeconds(session)).timeoutFactor();

        assertThat(Duration.ofNanos(LeaderSettings.DEFAULT.scaled(factor).flushStallNanos()))
                .hasSeconds(stall);
        assertThat(Duration.ofNanos(PushSettings.forBatchesUpTo(1, "test")
                        .scaled(factor)
                        .link()
                        .times()
                        .heartbeatTimeoutNanos()))
                .hasSeconds(link);
        assertThat(RaftSettings.Tuning.DEFAULT.scaled(factor).electionTimeoutMin())
                .hasMillis(electionMillis);
    }
}
