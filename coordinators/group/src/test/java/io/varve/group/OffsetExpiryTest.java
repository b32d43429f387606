// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OffsetExpiryTest extends OffsetsFixture {
    @Override
    GroupSettings settings() {
        GroupSettings usual = GroupSettings.DEFAULT;
        return new GroupSettings(
                usual.sessionTimeout(),
                usual.heartbeatInterval(),
                Duration.ofDays(1),
                usual.expiryCheck(),
                usual.minIdle(),
                usual.membersMax(),
                usual.classic());
    }

    @Test
    void shouldNotExpireTheProgressOfARedrive() {
        String redrive = IntStream.range(0, 1000)
                .mapToObj(i -> "q" + i + ".redrive")
                .filter(name -> GroupSettings.partitionOf(name) == SHARD)
                .findFirst()
                .orElseThrow();
        settled(groups.commit(GroupClient.NODE, request(42).build())).join();
        settled(groups.commit(GroupClient.NODE, request(7).setGroup(redrive).build()))
                .join();

        loop.advance(Duration.ofDays(2).toMillis());

        assertThat(committed()).isEqualTo(-1);
        assertThat(settled(groups.positions(redrive, orders())).join().get(0).getOffset())
                .isEqualTo(7);
    }

    @Test
    void shouldExpireOffsetsByTheirAgeAfterAllClocksJump() { // K7
        long retentionMillis = settings().offsetsRetention().toMillis();
        settled(groups.commit(GroupClient.NODE, request(42).build())).join();
        loop.advance(1000);

        loop.jumpClock(Duration.ofDays(365).toMillis());
        loop.advance(retentionMillis / 2);
        assertThat(committed()).isEqualTo(42);

        loop.advance(retentionMillis / 2);
        assertThat(committed()).isEqualTo(-1);
    }
}
