// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.SimRandom;

/**
 * Delays single requests of transactions, from clients and from other nodes, so that their retries overtake them. It also delays the answers
 * of coordinators to leaders, so that markers overtake them (T10). It is active while the faults of a run last, at a rate that each seed draws.
 */
final class RequestLimbo {
    private static final long MILLI = 1_000_000L;
    private static final long DELAY_MIN_NANOS = 5 * MILLI;
    static final long DELAY_MAX_NANOS = 8_000 * MILLI;
    private static final long ANSWER_DELAY_MAX_NANOS = 1_500 * MILLI;
    private static final int ONE_IN_MIN = 6;
    private static final int ONE_IN_MAX = 100;

    private final NodeWorld world;
    private final NodeLoop loop;
    private final SimRandom random;
    private final long oneIn;

    RequestLimbo(NodeWorld world, NodeLoop loop, SimRandom random) {
        this.world = world;
        this.loop = loop;
        this.random = random;
        this.oneIn = world.random().stream("request limbo").logUniform(ONE_IN_MIN, ONE_IN_MAX);
    }

    /** Runs the request now or later. Half of the delays also close the connection, so that the sender retries at once. */
    void pass(NetStream stream, Runnable request) {
        if (!drawDelay()) {
            loop.run(request);
            return;
        }
        loop.after(random.logUniform(DELAY_MIN_NANOS, DELAY_MAX_NANOS), "request leaves limbo", request);
        if (random.nextBoolean()) {
            stream.close();
        }
    }

    /** Delivers a coordinator's answer now or later. */
    void passAnswer(Runnable answer) {
        if (drawDelay()) {
            loop.after(random.logUniform(DELAY_MIN_NANOS, ANSWER_DELAY_MAX_NANOS), "answer leaves limbo", answer);
        } else {
            answer.run();
        }
    }

    private boolean drawDelay() {
        return !world.plan().faults().isEmpty()
                && world.scheduler().now() < world.plan().shape().calmNanos()
                && random.nextLong(oneIn) == 0;
    }
}
