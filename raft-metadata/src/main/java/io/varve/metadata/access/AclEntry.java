// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.Comparator;

/**
 * Who may do what, or may not. *Immutable.* All its fields together are its name.
 *
 * @param principal as Kafka writes it: {@code User:billing}, or {@code User:*} for everybody
 * @param host the address that they call from, {@code *} for any
 * @param name of the resource, {@code *} for all of them
 * @param isPrefix whether it is for everything that begins with the name
 * @param allows whether it is allowed; otherwise it is forbidden, whatever allows it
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

    /** Everybody, every name, every address. */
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
