// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator;

import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.TopicsView;
import io.varve.loop.Loop;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Divides the shards of an internal topic among {@link Loop.Factory#parallelism} loops. Each loop has one part, which consists of a {@link Coordinator}
 * and of whatever else is confined to that loop. A shard never changes its loop, so its operations keep their order. Those of different shards
 * have none, as if they were led by different nodes. No method blocks, except {@link #close}. <i>Thread-safe.</i>
 */
public final class CoordinatorLoops<P> implements AutoCloseable {
    /** The most loops that are of use, which is the usual number of shards. */
    public static final int LOOPS_MAX = 16;

    /** Creates the part of one loop, whose coordinator must use this factory and this memory. */
    public interface Parts<P> {
        P open(int index, Loop.Factory loop, CoordinatorMemory memory);
    }

    private final List<P> parts;
    private final List<Coordinator<?>> runtimes;

    /** @param runtime returns a part's coordinator */
    public CoordinatorLoops(
            Loop.Factory loops, CoordinatorMemory memory, Parts<P> parts, Function<P, Coordinator<?>> runtime) {
        int count = loops.parallelism();
        this.parts = IntStream.range(0, count)
                .mapToObj(index -> parts.open(
                        index,
                        (name, endOfTurn, onFailure) ->
                                loops.open(count == 1 ? name : name + "-" + (index + 1), endOfTurn, onFailure),
                        index == 0 ? memory : memory.forAnotherLoop()))
                .toList();
        this.runtimes = this.parts.stream().map(runtime).toList();
    }

    public CoordinatorTopic topic() {
        return runtimes.getFirst().topic();
    }

    /** Returns the index of a shard's loop. Consecutive shards share a loop, because a node leads every n-th shard, and should use all its loops. */
    public int indexOf(int shard) {
        return Math.floorMod(shard, LOOPS_MAX) * parts.size() / LOOPS_MAX;
    }

    public P of(int shard) {
        return parts.get(indexOf(shard));
    }

    /** Returns the part that has this key's shard. */
    public P of(String key) {
        return of(topic().shardOf(key));
    }

    /** Returns the parts by their index. */
    public List<P> all() {
        return parts;
    }

    /** See {@link Coordinator#observe}. All loops call the observer. */
    public void observe(CoordinatorObserver observer) {
        runtimes.forEach(runtime -> runtime.observe(observer));
    }

    /** See {@link Coordinator#onLeading}. */
    public void onLeading(int shard, int epoch, CoordinatorLog log) {
        runtimes.get(indexOf(shard)).onLeading(shard, epoch, log);
        updateReserves(shard);
    }

    /** See {@link Coordinator#onLeadingEnded}. */
    public void onLeadingEnded(int shard, int epoch) {
        runtimes.get(indexOf(shard)).onLeadingEnded(shard, epoch);
        updateReserves(shard);
    }

    /** Each loop's failover reserve depends on how many shards the node leads, so the other loops take a turn once this shard's loop has counted it. */
    private void updateReserves(int shard) {
        if (runtimes.size() > 1) {
            Runnable turns = () -> runtimes.forEach(runtime -> runtime.loop().post(() -> {}));
            runtimes.get(indexOf(shard)).loop().post(turns);
        }
    }

    /** See {@link Coordinator#onHosting}. */
    public void onHosting(int shards, int replicationFactor) {
        runtimes.forEach(runtime -> runtime.onHosting(shards, replicationFactor));
    }

    /** See {@link Coordinator#topicsChanged}. */
    public void topicsChanged(TopicsView next) {
        runtimes.forEach(runtime -> runtime.topicsChanged(next));
    }

    /** See {@link Coordinator#onIsolated}. */
    public void onIsolated(boolean isolated) {
        runtimes.forEach(runtime -> runtime.onIsolated(isolated));
    }

    @Override
    public void close() {
        runtimes.forEach(Coordinator::close);
    }
}
