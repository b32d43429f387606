// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

/** The kind of entity to which {@link EntityConfigs} belong. */
public enum EntityType {
    CLUSTER("cluster configs"),
    ROLE("members of roles"),
    CLIENT_QUOTA("client quotas"),
    TOPIC_PREFIX("limits on prefixes of topic names"),
    GROUP("configs of consumer groups");

    private final String contents;

    EntityType(String contents) {
        this.contents = contents;
    }

    /** Returns what the configs of this type are called in messages. */
    public String contents() {
        return contents;
    }

    public io.varve.proto.metadata.v1.EntityType toProto() {
        return io.varve.proto.metadata.v1.EntityType.valueOf("ENTITY_TYPE_" + name());
    }

    /** @throws IllegalArgumentException if this release does not know the type */
    public static EntityType of(io.varve.proto.metadata.v1.EntityType stored) {
        for (EntityType type : values()) {
            if (type.toProto() == stored) {
                return type;
            }
        }
        throw new IllegalArgumentException("an entity has an unknown type: this release is too old");
    }
}
