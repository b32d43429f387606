// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

import io.varve.metadata.topic.TopicNames;
import io.varve.proto.MqttFilters;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes requests as Kafka does: a denial takes precedence, and a request that no ACL allows is denied. Unlike in Kafka, internal topics match
 * only their full name, not a prefix or {@code *}. An ACL that names a role applies to its members, whether it allows or denies. <i>Immutable.</i>
 */
public final class AclIndex {

    private static final String ALL_USERS = ClientPrincipal.USER + AclEntry.ANY;

    private final SecurityImage image;
    private final Roles roles;
    private final Optional<AclEntry> groupDenial;
    private final Map<ResourcePattern, List<AclEntry>> byPattern = new HashMap<>();
    private final Map<Resource, TreeSet<Integer>> prefixLengths = new HashMap<>();
    private final Map<String, List<AclEntry>> mqttByPrincipal = new HashMap<>();

    private record ResourcePattern(Resource resource, String name, boolean isPrefix) {}

    public AclIndex(SecurityImage image) {
        this.image = image;
        this.roles = new Roles(image.roles());
        this.groupDenial = image.rules().stream()
                .filter(acl -> !acl.allows() && roles.hasGroups(acl.principal()))
                .findFirst();
        for (var acl : image.rules()) {
            if (acl.isForMqtt()) {
                mqttByPrincipal
                        .computeIfAbsent(acl.principal(), p -> new ArrayList<>())
                        .add(acl);
                continue;
            }
            byPattern
                    .computeIfAbsent(
                            new ResourcePattern(acl.resource(), acl.name(), acl.isPrefix()), p -> new ArrayList<>())
                    .add(acl);
            if (acl.isPrefix()) {
                prefixLengths
                        .computeIfAbsent(acl.resource(), r -> new TreeSet<>())
                        .add(acl.name().length());
            }
        }
    }

    public SecurityImage image() {
        return image;
    }

    public Roles roles() {
        return roles;
    }

    /** @param rule the ACL that decided; empty for a super user, or if no ACL matches */
    public record Decision(boolean isAllowed, Optional<AclEntry> rule) {}

    /** Returns an ACL that denies something to a role with a group as a member. A client with unknown groups might escape it. */
    public Optional<AclEntry> groupDenial() {
        return groupDenial;
    }

    /** Returns the decision for all of a client's requests, or null if it depends on the request. */
    private @Nullable Decision decideForAll(ClientPrincipal client) {
        if (image.isSuper(client.principal())) {
            return new Decision(true, Optional.empty());
        }
        return client.hasUnknownGroups() && groupDenial.isPresent() ? new Decision(false, groupDenial) : null;
    }

    public Decision decide(ClientPrincipal client, Operation operation, Resource resource, String name) {
        Decision fixed = decideForAll(client);
        if (fixed != null) {
            return fixed;
        }
        var verdict = new Verdict(client, roles.of(client), operation);
        forEachMatch(resource, name, verdict);
        return verdict.decision();
    }

    /** Returns every ACL that allows or denies the client this operation. */
    public List<AclEntry> deciding(ClientPrincipal client, Operation operation, Resource resource, String name) {
        var verdict = new Verdict(client, roles.of(client), operation);
        List<AclEntry> found = new ArrayList<>();
        forEachMatch(resource, name, acl -> {
            if (verdict.applies(acl) && (acl.allows() ? allows(acl, operation) : denies(acl, operation))) {
                found.add(acl);
            }
        });
        return found;
    }

    /**
     * Authorizes an MQTT topic name or a subscription's filter. An ACL applies only if it covers the whole filter, so a subscription may include
     * denied names, and each delivery must be checked too.
     */
    public Decision decideMqtt(ClientPrincipal client, Operation operation, String nameOrFilter, String clientId) {
        Decision fixed = decideForAll(client);
        if (fixed != null) {
            return fixed;
        }
        String wanted = operation == Operation.OPERATION_READ ? MqttFilters.unshared(nameOrFilter) : nameOrFilter;
        var verdict = new Verdict(client, roles.of(client), operation);
        forEachMqttMatch(client.principal(), wanted, clientId, verdict);
        for (String role : verdict.roles) {
            forEachMqttMatch(role, wanted, clientId, verdict);
        }
        forEachMqttMatch(ALL_USERS, wanted, clientId, verdict);
        return verdict.decision();
    }

    private void forEachMqttMatch(String principal, String wanted, String clientId, Verdict verdict) {
        for (AclEntry acl : mqttByPrincipal.getOrDefault(principal, List.of())) {
            if (MqttAclMatcher.covers(acl, wanted, verdict.client.principal(), clientId)) {
                verdict.accept(acl);
            }
        }
    }

    /** Decides whether the ACLs allow the client this operation on at least one resource of this type. */
    public Decision decideForAny(ClientPrincipal client, Operation operation, Resource resource) {
        Decision fixed = decideForAll(client);
        if (fixed != null) {
            return fixed;
        }
        var everything = new Verdict(client, roles.of(client), operation);
        forEachOfPattern(resource, AclEntry.ANY, false, everything);
        if (everything.denied.isPresent()) {
            return everything.decision();
        }
        Optional<AclEntry> allowing = image.rules().stream()
                .filter(r -> r.resource() == resource && r.allows() && allows(r, operation) && everything.applies(r))
                .filter(r -> !isFullyDenied(r, new Verdict(client, everything.roles, operation)))
                .findFirst();
        return new Decision(allowing.isPresent(), allowing);
    }

    /** Returns whether another ACL denies everything that this one allows. */
    private boolean isFullyDenied(AclEntry acl, Verdict verdict) {
        if (!acl.isPrefix()) {
            forEachOfPattern(acl.resource(), acl.name(), false, verdict);
        }
        forEachPrefixMatch(acl.resource(), acl.name(), verdict);
        return verdict.denied.isPresent();
    }

    private void forEachMatch(Resource resource, String name, Consumer<AclEntry> action) {
        forEachOfPattern(resource, name, false, action);
        if (resource == Resource.RESOURCE_TOPIC && TopicNames.isReserved(name)) {
            return;
        }
        if (!name.equals(AclEntry.ANY)) {
            forEachOfPattern(resource, AclEntry.ANY, false, action);
        }
        forEachPrefixMatch(resource, name, action);
    }

    private void forEachPrefixMatch(Resource resource, String name, Consumer<AclEntry> action) {
        var lengths = prefixLengths.get(resource);
        if (lengths != null) {
            for (int length : lengths.headSet(name.length(), true)) {
                forEachOfPattern(resource, name.substring(0, length), true, action);
            }
        }
    }

    private void forEachOfPattern(Resource resource, String name, boolean isPrefix, Consumer<AclEntry> action) {
        byPattern
                .getOrDefault(new ResourcePattern(resource, name, isPrefix), List.of())
                .forEach(action);
    }

    /** Returns whether the ACL includes the operation. Permission to read or change a resource implies permission to describe it. */
    private static boolean allows(AclEntry acl, Operation wanted) {
        var given = acl.operation();
        return given == wanted
                || given == Operation.OPERATION_ALL
                || switch (wanted) {
                    case OPERATION_DESCRIBE ->
                        given == Operation.OPERATION_READ
                                || given == Operation.OPERATION_WRITE
                                || given == Operation.OPERATION_DELETE
                                || given == Operation.OPERATION_ALTER;
                    case OPERATION_DESCRIBE_CONFIGS -> given == Operation.OPERATION_ALTER_CONFIGS;
                    default -> false;
                };
    }

    private static boolean denies(AclEntry acl, Operation wanted) {
        return acl.operation() == wanted || acl.operation() == Operation.OPERATION_ALL;
    }

    /** Collects the first matching ACL that denies and the first that allows. */
    private static final class Verdict implements Consumer<AclEntry> {
        private final ClientPrincipal client;
        private final Set<String> roles;
        private final Operation operation;
        private Optional<AclEntry> denied = Optional.empty();
        private Optional<AclEntry> allowed = Optional.empty();

        Verdict(ClientPrincipal client, Set<String> roles, Operation operation) {
            this.client = client;
            this.roles = roles;
            this.operation = operation;
        }

        boolean applies(AclEntry acl) {
            String principal = acl.principal();
            return (principal.equals(client.principal()) || principal.equals(ALL_USERS) || roles.contains(principal))
                    && (acl.host().equals(AclEntry.ANY) || acl.host().equals(client.host()));
        }

        @Override
        public void accept(AclEntry acl) {
            if (!applies(acl)) {
                return;
            }
            if (acl.allows()) {
                if (allowed.isEmpty() && allows(acl, operation)) {
                    allowed = Optional.of(acl);
                }
            } else if (denied.isEmpty() && denies(acl, operation)) {
                denied = Optional.of(acl);
            }
        }

        Decision decision() {
            return denied.isPresent() ? new Decision(false, denied) : new Decision(allowed.isPresent(), allowed);
        }
    }
}
