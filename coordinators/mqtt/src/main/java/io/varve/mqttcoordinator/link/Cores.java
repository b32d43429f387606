// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.link;

import io.varve.loop.Loop;

/** What the relay, the dispatcher and the shards of one loop share. <i>Confined to the loop.</i> */
public final class Cores {
    /** Each end of a channel sends a batch at least this often (M12). */
    public static final long HEARTBEAT_MILLIS = 1000;

    /** A channel ends after this much silence. */
    public static final long SILENCE_MILLIS = 4000;

    /** The lowest bits of a number are the index of the loop that has drawn it. */
    private static final int LOOP_BITS = 8;

    private final Loop loop;
    private final Peers peers;
    private final MqttLimits limits;
    private final MqttMemory memory;
    private final MqttObserver observer;
    private final Calls calls = new Calls(this);
    private MqttView view = MqttView.EMPTY;
    private long lastNumber;

    public Cores(Loop loop, int loopIndex, Peers peers, MqttLimits limits, MqttMemory memory, MqttObserver observer) {
        this.lastNumber = loopIndex;
        this.loop = loop;
        this.peers = peers;
        this.limits = limits;
        this.memory = memory;
        this.observer = observer;
    }

    public Loop loop() {
        return loop;
    }

    public Peers peers() {
        return peers;
    }

    public Calls calls() {
        return calls;
    }

    public MqttLimits limits() {
        return limits;
    }

    public MqttMemory memory() {
        return memory;
    }

    public MqttObserver observer() {
        return observer;
    }

    public MqttView view() {
        return view;
    }

    public void setView(MqttView next) {
        view = next;
        calls.viewChanged();
    }

    /** Returns a number that this process has not used before, and that is higher than this loop's earlier ones. */
    public long nextNumber() {
        lastNumber += 1 << LOOP_BITS;
        return lastNumber;
    }

    /** Returns the index of the loop whose {@link #nextNumber} this is. */
    public static int loopOf(long number) {
        return Math.floorMod(number, 1 << LOOP_BITS);
    }

    public long steadyMillis() {
        return loop.nowNanos() / 1_000_000;
    }

    public long wallMillis() {
        return loop.nowMillis();
    }

    /** Returns the age of a timestamp, by which stored state is deleted (K7). */
    public long ageMillis(long timestampMillis) {
        return loop.clock().ages().of(timestampMillis);
    }
}
