// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.metadata.access.Asker;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One operation's permission on the topics that a connection or stream uses. A grant is cached until the ACLs change, so a batch costs
 * one lookup. A denial is not cached, so that each one is counted in the audit log. <i>Not thread-safe.</i>
 */
public final class TopicPermission {
    private static final int CACHED_MAX = 1_000;

    private final Operation operation;
    private final Set<String> granted = new HashSet<>();
    private @Nullable Object aclVersion;
    private @Nullable Asker who;

    public TopicPermission(Operation operation) {
        this.operation = operation;
    }

    /** Returns the error to report, or null if the caller has the permission. */
    public @Nullable Error denial(Caller caller, String topic) {
        Object current = caller.aclVersion();
        if (current != aclVersion || !caller.who().equals(who) || granted.size() >= CACHED_MAX) {
            aclVersion = current;
            who = caller.who();
            granted.clear();
        }
        if (granted.contains(topic)) {
            return null;
        }
        Error denial = caller.denial(operation, Resource.RESOURCE_TOPIC, topic);
        if (denial == null) {
            granted.add(topic);
        }
        return denial;
    }
}
