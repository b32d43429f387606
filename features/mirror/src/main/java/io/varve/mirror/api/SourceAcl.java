// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

/**
 * An ACL of the source, with the names of Kafka's enums. A code that this release does not know is UNKNOWN.
 *
 * @param principal such as {@code User:billing}
 * @param resourceType TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID, DELEGATION_TOKEN or USER
 * @param patternType LITERAL or PREFIXED
 * @param operation such as ALL, READ, DESCRIBE_CONFIGS or IDEMPOTENT_WRITE
 * @param allows false for a DENY, and for a permission type that is unknown
 */
public record SourceAcl(
        String principal,
        String host,
        String resourceType,
        String name,
        String patternType,
        String operation,
        boolean allows) {}
