// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.loop.Loop;
import io.varve.replication.port.NodePush;
import io.varve.storage.TailBudget;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartitionLoopTest {

    private final Deque<Runnable> scheduled = new ArrayDeque<>();
    private final List<String> told = new ArrayList<>();
    private final PartitionLoop loop =
            new PartitionLoop(0, (name, endOfTurn, onFailure) -> new ByHand(), new TailBudget(0), new NodePush());
    private long delayNanos;
    private long now;

    @ParameterizedTest
    @CsvSource({"1, 10", "19, 10", "90, 50", "6000, 100"})
    void shouldTickMoreRarelyTheMoreWait(int waiting, long millis) {
        for (int i = 0; i < waiting; i++) {
            loop.wantsTicks(new Waiting());
        }

        scheduled.remove().run();

        assertThat(told).hasSize(waiting);
        assertThat(delayNanos).isEqualTo(TimeUnit.MILLISECONDS.toNanos(millis));
    }

    @Test
    void shouldTellTheNewestSignOfLifeOfEachNodeOnceBeforeTheNextTick() {
        loop.wantsTicks(new Waiting());
        now = 5;
        loop.linkHeard(2);
        loop.linkHeard(3);
        now = 7;
        loop.linkHeard(2);

        now = 10;
        scheduled.remove().run();
        scheduled.remove().run();

        assertThat(told).containsExactly("node 2 at 7", "node 3 at 5", "tick", "tick");
    }

    private final class Waiting extends LoopMember {
        @Override
        void endOfTurn() {}

        @Override
        boolean tick(long nowNanos) {
            return told.add("tick");
        }

        @Override
        void linkHeard(int node, long nanos) {
            told.add("node " + node + " at " + nanos);
        }

        @Override
        void failed(Throwable cause) {
            throw new AssertionError(cause);
        }
    }

    private final class ByHand implements Loop {
        @Override
        public void post(Runnable event) {
            event.run();
        }

        @Override
        public boolean offer(Runnable event) {
            post(event);
            return true;
        }

        @Override
        public void schedule(long nanos, Runnable event) {
            delayNanos = nanos;
            scheduled.add(event);
        }

        @Override
        public long nowNanos() {
            return now;
        }

        @Override
        public long nowMillis() {
            return 0;
        }

        @Override
        public void assertCurrent() {}

        @Override
        public void close() {}
    }
}
