// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * The effective value of a topic config, cluster config or node setting. <i>Immutable.</i>
 *
 * @param defaultValue the default; empty if the default is derived or a value is required
 * @param source where the value comes from
 * @param origin for a node setting, the file and line ({@code node.yaml:3}) or the environment variable that sets it;
 *     for a cluster config, {@code cluster} or {@code override for node 2}; otherwise empty
 * @param unit the unit, such as {@code ms} or {@code bytes}; empty if there is none
 * @param fixed true if the value cannot change while the topic exists or the node runs
 */
public record ConfigValue(
        String name, String value, String defaultValue, Source source, String origin, String unit, boolean fixed) {

    /** Where an effective value comes from. */
    public enum Source {
        /** The value is the default. */
        DEFAULT,
        /** The value is set on the topic. */
        TOPIC,
        /** The value is set in the node's configuration file. */
        NODE_FILE,
        /** The value is set by an environment variable of the node. */
        NODE_ENVIRONMENT,
        /** A value that this version of the client does not know. */
        UNKNOWN,
        /** The value is a cluster config that is set for the whole cluster. */
        CLUSTER,
        /** The value is a cluster config that is set for one node. */
        NODE_OVERRIDE
    }
}
