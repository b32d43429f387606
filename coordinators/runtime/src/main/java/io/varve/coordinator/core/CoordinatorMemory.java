// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

import io.varve.memory.SharedSum;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.Sizes;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Charges the state of one coordinator's shards to the node's {@link StateMemory}, and decides whether that state may grow.
 *
 * <p>A failover can give this node every shard of which it is a replica, and a shard cannot refuse to load. The node does not know how large
 * the other shards are, so it assumes that they are like those that it leads, and reserves the difference. The factor is at most the replication
 * factor, so that a node that leads one large shard for a moment does not take the memory of every other share.
 *
 * <p><i>Confined to one of the coordinator's loops</i>, whose shards it charges.
 */
public final class CoordinatorMemory {
    private static final int OVERDRAFT_DIVISOR = 64;
    private static final int HEADROOM_DIVISOR = 8;

    private record Led(StateMemory.Account account, LongSupplier heapBytes) {}

    private final StateMemory pool;
    private final StateShare share;
    private final StateMemory.Account reserve;
    private final Map<String, Led> led = new LinkedHashMap<>();
    private final SharedSum ledShards;
    private final SharedSum unloadedBytes;
    private int hostedShards;
    private int replicationFactor = 1;

    public CoordinatorMemory(StateMemory pool, StateShare share) {
        this(pool, share, new SharedSum(), new SharedSum());
    }

    private CoordinatorMemory(StateMemory pool, StateShare share, SharedSum ledShards, SharedSum unloadedBytes) {
        this.ledShards = ledShards;
        this.unloadedBytes = unloadedBytes;
        this.pool = pool;
        this.share = share;
        this.reserve = pool.open(share, "failover reserve");
    }

    /** Returns an instance that never refuses. */
    public static CoordinatorMemory unbounded() {
        return new CoordinatorMemory(StateMemory.unbounded(), StateShare.GROUPS);
    }

    // ---- for state machines

    /** Returns whether a shard may grow by this much, and counts a refusal if it may not. Call it only for new state of a client. */
    public boolean admit(long bytes) {
        update();
        return pool.admit(share, withReserve(bytes));
    }

    /** Like {@link #admit}, but may exceed the limit by a small part of the pool. It keeps established clients working when new ones are refused. */
    public boolean admitOverdrawing(long bytes) {
        update();
        return pool.admit(share, withReserve(bytes) - pool.limitBytes() / OVERDRAFT_DIVISOR);
    }

    /**
     * Like {@link #admit}, but throws {@link #refusal} as a {@link CoordinatorException}.
     *
     * @param subject what cannot be done, such as "group g cannot be created"
     * @param remedy what frees memory, such as "delete unused groups"
     */
    public void require(long bytes, String subject, String remedy) {
        if (!admit(bytes)) {
            throw new CoordinatorException(refusal(subject, remedy));
        }
    }

    /** Returns how much the led shards must shrink to leave some headroom, which is 0 without a shortage. Idle producers yield their memory first. */
    public long shortageBytes() {
        update();
        long limit =
                pool.limitBytes(share) + Math.max(0, pool.usedBytes(StateShare.PRODUCERS) - pool.guaranteedBytes());
        long excess = pool.usedBytes(share) - (limit - limit / HEADROOM_DIVISOR);
        return excess <= 0 ? 0 : (long) ((double) excess * excess / withReserve(excess));
    }

    /** Returns the error for growth that was not admitted. */
    public Error refusal(String subject, String remedy) {
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                subject + ", because " + pool.describeFull(share, Sizes::of) + "; " + remedy
                        + ", or give the nodes more memory with VARVE_MEMORY");
    }

    // ---- for the runtime

    /** Returns the instance for another loop of the same coordinator. Any thread. */
    public CoordinatorMemory forAnotherLoop() {
        return new CoordinatorMemory(pool, share, ledShards.newPart(), unloadedBytes.newPart());
    }

    /** Starts to charge a shard that this node leads, or releases its charge if {@code heapBytes} is null. */
    public void track(String shard, @Nullable LongSupplier heapBytes) {
        Led before =
                heapBytes == null ? led.remove(shard) : led.put(shard, new Led(pool.open(share, shard), heapBytes));
        if (before != null) {
            before.account().close();
        }
        ledShards.set(led.size());
    }

    /** Sets how many shards have a replica on this node, and how many replicas a shard has. */
    public void hosting(int shards, int replicas) {
        hostedShards = shards;
        replicationFactor = Math.max(1, replicas);
    }

    /** Brings the charges up to date. It takes time in proportion to the number of led shards. */
    public void update() {
        long sum = 0;
        for (Led shard : led.values()) {
            long bytes = shard.heapBytes().getAsLong();
            charge(shard.account(), bytes);
            sum += bytes;
        }
        long reserved = withReserve(sum) - sum;
        if (reserved != reserve.heldBytes()) {
            // In this order, another thread never takes a reserve for stored state.
            long growth = reserved - reserve.heldBytes();
            pool.addReserved(Math.max(0, growth));
            reserve.set(reserved);
            pool.addReserved(Math.min(0, growth));
        }
    }

    /** Sets how much this loop's shards have yet to load. */
    public void loading(long remainingBytes) {
        unloadedBytes.set(remainingBytes);
    }

    /** See {@link StateMemory#mayLoad}. */
    public boolean mayLoad() {
        update();
        return pool.mayLoad(unloadedBytes.total());
    }

    private static void charge(StateMemory.Account account, long bytes) {
        if (account.heldBytes() != bytes) { // Most turns change nothing, and other threads read the pool's counters.
            account.set(bytes);
        }
    }

    private long withReserve(long bytes) {
        long shards = ledShards.total();
        return shards == 0 || hostedShards <= shards
                ? bytes
                : Math.min(bytes * hostedShards / shards, bytes * replicationFactor);
    }
}
