// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

/**
 * A group as the source lists it.
 *
 * @param hasMembers whether its state is other than Empty or Dead. {@link Source#members} asks the coordinator, and is the basis for decisions.
 */
public record SourceGroup(String name, Type type, boolean hasMembers) {
    public enum Type {
        /** A group with committed offsets: a classic, consumer or streams group, or one whose consumers assign partitions themselves. */
        CONSUMER,
        /** A share group, which is a queue in Varve. */
        SHARE,
        /** A group that does not consume, such as the workers of Kafka Connect. */
        OTHER
    }
}
