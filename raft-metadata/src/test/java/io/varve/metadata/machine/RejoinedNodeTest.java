// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.command.CommandBody.SetBrokerDuty;
import io.varve.metadata.command.CommandBody.UnregisterBroker;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.BrokerImage.Identity;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.RecordCodec;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RejoinedNodeTest {
    private final World world = new World().nodes(1, 2).atLevel(FeatureRange.KAFKA_TOPICS);

    @Test
    void shouldMarkARemovedNodeThatReturnsUntilAnOperatorKeepsIt() {
        register(remove(), 1);
        world.unfence(2);
        world.apply(new SetBrokerDuty(2, Duty.FOLLOW));
        register(world.epoch(2), 2);
        assertThat(isRejoined()).isTrue();
        var record = new BrokerRecord(world.image().broker(2).orElseThrow());
        assertThat(RecordCodec.decode(RecordCodec.encode(record))).isEqualTo(record);

        world.apply(new SetBrokerDuty(2, Duty.ALL));
        register(world.epoch(2), 3);
        assertThat(isRejoined()).isFalse();
    }

    @Test
    void shouldNotMarkANewNodeThatTakesTheIdOfARemovedOne() {
        remove();
        register(0, 1);
        assertThat(isRejoined()).isFalse();
    }

    @Test
    void shouldNotMarkANodeWhileOlderVotersMayApplyTheCommand() {
        world.atLevel(FeatureRange.ACCESS);
        register(remove(), 1);
        assertThat(isRejoined()).isFalse();
    }

    /** Returns the epoch that the node has stored. */
    private long remove() {
        long epoch = world.epoch(2);
        world.fence(2);
        world.apply(new UnregisterBroker(world.ref(2)));
        assertThat(world.image().broker(2)).isEmpty();
        return epoch;
    }

    private void register(long storedEpoch, int incarnation) {
        var identity = new Identity(new UUID(7, 2), new UUID(8, incarnation));
        world.apply(
                new RegisterBroker(2, identity, List.of(), "", FeatureRange.SUPPORTED, storedEpoch, true, List.of()));
    }

    private boolean isRejoined() {
        return world.image().broker(2).orElseThrow().liveness().rejoined();
    }
}
