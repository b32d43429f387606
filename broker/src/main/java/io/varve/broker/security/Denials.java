// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.broker.error.Refusals;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.proto.AclWords;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Creates the error for missing permissions. Its hint is the command line that grants them. The error depends only on the request and on the ACLs
 * that apply to the client, so it does not reveal whether a resource exists.
 */
final class Denials {
    /** A hint takes no further ACLs once it has this length, because an error must fit into gRPC's trailers. */
    private static final int HINT_CHARS_MAX = 1_000;

    private Denials() {}

    /** @param needed begins with the permission that was refused; the client may have any of the others */
    static Error of(AccessControl control, Credential credential, Caller caller, List<AccessRequest> needed) {
        ClientPrincipal who = caller.who();
        Set<String> removals = new LinkedHashSet<>();
        Set<String> grants = new LinkedHashSet<>();
        AccessRequest refused = needed.get(0);
        boolean isByDeny = false;
        int chars = 0;
        for (int i = 0; i < needed.size() && chars < HINT_CHARS_MAX; i++) {
            AccessRequest one = needed.get(i);
            if (i > 0 && control.sees(caller, one.operation(), one.resource(), one.name())) {
                continue;
            }
            List<AclEntry> acls = control.rules().deciding(who, one.operation(), one.resource(), one.name());
            for (AclEntry acl : acls) {
                if (!acl.allows() && chars < HINT_CHARS_MAX) {
                    isByDeny |= i == 0;
                    String removal = AclWords.removal(AclText.message(acl));
                    chars += removals.add(removal) ? removal.length() : 0;
                }
            }
            if (acls.stream().noneMatch(AclEntry::allows) && grants.add(permission(one))) {
                chars += permission(one).length();
            }
        }
        List<String> commands = new ArrayList<>(removals);
        if (!grants.isEmpty()) {
            commands.add(AclWords.grant(who.principal(), grants));
        }
        String operation = AclWords.of(refused.operation());
        String subject = refused.resource() == Resource.RESOURCE_CLUSTER
                ? "the cluster"
                : AclWords.of(refused.resource()) + " " + refused.name();
        return Refusals.of(
                reason(refused.resource()),
                TokenText.named(credential) + " may not " + operation + " " + subject
                        + (isByDeny ? ", because a deny ACL applies, which overrides every allow ACL" : "")
                        + TokenText.groupsOfDenial(credential, control),
                String.join(" && ", commands),
                Map.of("principal", who.principal(), "operation", operation, "resource", resource(refused)));
    }

    private static String permission(AccessRequest request) {
        // WRITE on any topic implies idempotent writes, and a producer needs it anyway.
        return request.operation() == Operation.OPERATION_IDEMPOTENT_WRITE
                ? "write topic:TOPIC"
                : AclWords.of(request.operation()) + " " + resource(request);
    }

    private static String resource(AccessRequest request) {
        return AclWords.resource(request.resource(), request.name(), false);
    }

    private static ErrorReason reason(Resource resource) {
        return switch (resource) {
            case RESOURCE_TOPIC, RESOURCE_MQTT_TOPIC -> ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED;
            case RESOURCE_SUBJECT -> ErrorReason.ERROR_REASON_SUBJECT_AUTHORIZATION_FAILED;
            case RESOURCE_GROUP -> ErrorReason.ERROR_REASON_GROUP_AUTHORIZATION_FAILED;
            case RESOURCE_TRANSACTIONAL_ID -> ErrorReason.ERROR_REASON_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
            case RESOURCE_CLUSTER, RESOURCE_UNSPECIFIED, UNRECOGNIZED ->
                ErrorReason.ERROR_REASON_CLUSTER_AUTHORIZATION_FAILED;
        };
    }
}
