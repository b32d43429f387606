// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature;

/**
 * A component in the node's start-up sequence. It starts after the steps that it depends on and stops before them. Its
 * accessors work between start and stop, from any thread; everything else is <i>confined to the thread that starts and
 * stops the node</i>.
 */
public interface NodeStep {

    /** Returns a short name for the log and the readiness check. */
    String name();

    /** Returns once the component is running. If this throws, {@link #stop()} is still called to clean up. */
    void start() throws Exception;

    /** Stops whatever was started, even after a partial start. Waits for a bounded time only. */
    default void stop() throws Exception {}
}
