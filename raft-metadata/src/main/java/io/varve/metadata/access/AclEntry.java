// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.Comparator;

/**
 * One ACL, which allows or denies an operation on a resource. All components together identify it. <i>Immutable.</i>
 *
 * @param principal in Kafka's form: {@code User:billing}, or {@code User:*} for all users
 * @param host the client's address, or {@code *} for any
 * @param name the name of the resource, or {@code *} for all
 * @param isPrefix whether the ACL applies to all resources whose names begin with {@code name}
 * @param allows true to allow and false to deny; a denial overrides every ACL that allows
 */
public record AclEntry(
        String principal,
        String host,
        Resource resource,
        String name,
        boolean isPrefix,
        Operation operation,
        boolean allows)
        implements Comparable<AclEntry> {

    /** The wildcard for a user, a resource name or a host. */
    public static final String ANY = "*";

    private static final Comparator<AclEntry> ORDER = Comparator.comparing(AclEntry::principal)
            .thenComparing(AclEntry::resource)
            .thenComparing(AclEntry::name)
            .thenComparing(AclEntry::isPrefix)
            .thenComparing(AclEntry::operation)
            .thenComparing(AclEntry::allows)
            .thenComparing(AclEntry::host);

    public boolean isForMqtt() {
        return resource == Resource.RESOURCE_MQTT_TOPIC;
    }

    public boolean isForSubject() {
        return resource == Resource.RESOURCE_SUBJECT;
    }

    @Override
    public int compareTo(AclEntry other) {
        return ORDER.compare(this, other);
    }
}
