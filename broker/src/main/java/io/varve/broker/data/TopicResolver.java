// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.security.Caller;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Finds and authorizes the topics that one connection uses for one operation. A grant is cached until the metadata changes, so a batch
 * costs one lookup. A denial is not cached, so that the audit log counts each one. <i>Confined to the connection's thread.</i>
 */
final class TopicResolver {
    private static final int CACHED_MAX = 1_000;

    private final PartitionLookup lookup;
    private final Operation operation;
    private final Map<Object, TopicAccess> granted = new HashMap<>(); // by name or by id
    private volatile Caller caller; // volatile: budgets and readers get it on other threads
    private @Nullable MetadataImage cachedFor;

    TopicResolver(PartitionLookup lookup, Operation operation, Caller caller) {
        this.lookup = lookup;
        this.operation = operation;
        this.caller = caller;
    }

    Caller caller() {
        return caller;
    }

    void identify(Caller next) {
        if (!next.who().equals(caller.who())) {
            granted.clear();
        }
        caller = next;
    }

    /** @param name empty if the request has the id */
    TopicAccess resolve(String name, UUID id) {
        MetadataImage now = lookup.image();
        if (now != cachedFor || granted.size() >= CACHED_MAX) {
            cachedFor = now;
            granted.clear();
        }
        Object key = name.isEmpty() ? id : name;
        TopicAccess access = granted.get(key);
        if (access == null) {
            access = resolve(now, name, id);
            // While ACLs are only observed, a grant may be a denial that the audit log must count.
            if (access.exists() && now.security().mode() != AccessMode.OBSERVE) {
                granted.put(key, access);
            }
        }
        return access;
    }

    /** A name is authorized first, so that a client cannot find out whether a denied topic exists. */
    private TopicAccess resolve(MetadataImage now, String name, UUID id) {
        TopicImage topic = (name.isEmpty() ? now.topic(id) : now.topic(name)).orElse(null);
        if (topic == null && name.isEmpty()) {
            return new TopicAccess(name, null, PartitionLookup.unknownTopic(id));
        }
        String resolved = topic == null ? name : topic.name();
        Error error = caller.denial(operation, Resource.RESOURCE_TOPIC, resolved);
        if (error == null && topic == null) {
            error = PartitionLookup.unknownTopic(name);
        }
        return new TopicAccess(resolved, error == null ? topic : null, error);
    }

    /** For protocols that have only names, where the empty one is invalid. */
    TopicAccess resolve(String name) {
        return name.isEmpty()
                ? new TopicAccess(name, null, PartitionLookup.unknownTopic(name))
                : resolve(name, TopicAccess.NO_ID);
    }
}
