// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class OffsetExpiryTest extends OffsetsFixture {
    @Test
    void shouldExpireOffsetsByTheirAgeAfterAllClocksJump() { // K7
        long retentionMillis = GroupSettings.DEFAULT.offsetsRetention().toMillis();
        settled(groups.commit(GroupClient.NODE, request(42).build())).join();
        loop.advance(1000);

        loop.jumpClock(Duration.ofDays(365).toMillis());
        loop.advance(retentionMillis / 2);
        assertThat(committed()).isEqualTo(42);

        loop.advance(retentionMillis / 2);
        assertThat(committed()).isEqualTo(-1);
    }
}
