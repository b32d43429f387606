// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import static io.varve.simulation.node.ScriptedCluster.TOPIC;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.PartitionImage;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.simulation.check.BatchId;
import io.varve.simulation.check.Sending;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.ClientRequest;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A damaged last batch looks like a torn one, so recovery cuts it although it was acknowledged (H9). */
@Tag("slow")
class TornTailElectionTest {
    private static final String VALUE = "the last acknowledged record";
    private static final long SECOND = 1_000_000_000L;

    @AutoClose
    private final ScriptedCluster cluster = new ScriptedCluster();

    private final World world = cluster.world;

    @Test
    void shouldElectTheIntactMemberAlthoughTheDamagedOneReturnsFirst() {

        int damaged = partition().replicas().get(0);
        int intact = partition().replicas().get(1);
        int behind = partition().replicas().get(2);
        powerOff(behind);
        runFor(30 * SECOND, () -> partition().isr().size() == 2);
        cluster.run(1_000);
        assertThat(partition().isr()).containsExactly(damaged, intact);
        append();

        IntStream.of(damaged, intact).forEach(this::powerOff);
        damageTheRecord(damaged);
        IntStream.of(damaged, behind).forEach(this::powerOn);
        runFor(7 * SECOND, () -> false);
        assertThat(world.log().committed().isEligible(damaged)).isTrue();
        powerOn(intact);
        runFor(20 * SECOND, () -> partition().isr().size() == 3);

        assertThat(partition().isr()).hasSize(3);
        assertThat(cluster.leader(TOPIC).log().writtenEndOffset())
                .as("H9: the log end offset after one acknowledged record")
                .isOne();
        assertThat(partition().lastUncleanEpoch()).isZero();
    }

    private PartitionImage partition() {
        return cluster.partition(TOPIC);
    }

    private void powerOff(int node) {
        world.host(node).setAbsent(true);
        world.kill(node, true);
    }

    private void powerOn(int node) {
        world.host(node).setAbsent(false);
        world.start(node);
    }

    private void append() {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 10);
        builder.tryAppend(cluster.nowMillis(), null, VALUE.getBytes(ISO_8859_1), List.of());
        ByteBuffer batch = builder.build();
        var log = cluster.log(TOPIC);
        world.checker().sent(log, BatchId.of(batch, 0), new Sending(1, 0, 1, AckLevel.ALL, -1, (short) -1, -1, false));
        var request = new ClientRequest.Produce(log.topicId(), 0, Append.ANY_EPOCH, AckLevel.ALL, SECOND, batch);
        assertThat(cluster.call(TOPIC, request)).isNotInstanceOf(ClientAnswer.Refused.class);
    }

    /** Flips a bit of the record in the segment and in the journal. */
    private void damageTheRecord(int node) {
        var disk = world.host(node).disk();
        disk.files().forEach((file, contents) -> {
            int at = new String(contents, ISO_8859_1).indexOf(VALUE);
            if (at >= 0) {
                disk.flipBit(file, 8L * at);
            }
        });
    }

    /** Does not consult the checker, which takes the loss of a flushed batch for a violation of P14. */
    private void runFor(long nanos, BooleanSupplier isOver) {
        long end = world.scheduler().now() + nanos;
        while (world.scheduler().now() < end && !isOver.getAsBoolean()) {
            world.scheduler().step();
        }
    }
}
