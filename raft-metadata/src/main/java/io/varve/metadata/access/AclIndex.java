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

/**
 * Authorizes requests as Kafka does: a denial takes precedence, and a request that no ACL allows is denied. Unlike in Kafka, internal topics match
 * only their full name, not a prefix or {@code *}. An ACL that names a role applies to its members, whether it allows or denies. <i>Immutable.</i>
 */
public final class AclIndex {

    private static final String EVERYBODY = ClientPrincipal.USER + AclEntry.ANY;

    private final SecurityImage image;
    private final Roles roles;
    private final Map<Place, List<AclEntry>> byPlace = new HashMap<>();
    private final Map<Resource, TreeSet<Integer>> prefixLengths = new HashMap<>();
    private final Map<String, List<AclEntry>> mqttByPrincipal = new HashMap<>();

    private record Place(Resource resource, String name, boolean isPrefix) {}

    public AclIndex(SecurityImage image) {
        this.image = image;
        this.roles = new Roles(image.roles());
        for (var rule : image.rules()) {
            if (rule.isForMqtt()) {
                mqttByPrincipal
                        .computeIfAbsent(rule.principal(), p -> new ArrayList<>())
                        .add(rule);
                continue;
            }
            byPlace.computeIfAbsent(new Place(rule.resource(), rule.name(), rule.isPrefix()), p -> new ArrayList<>())
                    .add(rule);
            if (rule.isPrefix()) {
                prefixLengths
                        .computeIfAbsent(rule.resource(), r -> new TreeSet<>())
                        .add(rule.name().length());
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

    public Decision decide(ClientPrincipal who, Operation operation, Resource resource, String name) {
        if (image.isSuper(who.principal())) {
            return new Decision(true, Optional.empty());
        }
        var verdict = new Verdict(who, roles.of(who), operation);
        each(resource, name, verdict);
        return verdict.decision();
    }

    /**
     * Authorizes an MQTT topic name or a subscription's filter. An ACL applies only if it covers the whole filter, so a subscription may include
     * denied names, and each delivery must be checked too.
     */
    public Decision decideMqtt(ClientPrincipal who, Operation operation, String nameOrFilter, String clientId) {
        if (image.isSuper(who.principal())) {
            return new Decision(true, Optional.empty());
        }
        String wanted = operation == Operation.OPERATION_READ ? MqttFilters.unshared(nameOrFilter) : nameOrFilter;
        var verdict = new Verdict(who, roles.of(who), operation);
        eachMqtt(who.principal(), wanted, clientId, verdict);
        for (String role : verdict.roles) {
            eachMqtt(role, wanted, clientId, verdict);
        }
        eachMqtt(EVERYBODY, wanted, clientId, verdict);
        return verdict.decision();
    }

    private void eachMqtt(String principal, String wanted, String clientId, Verdict verdict) {
        for (AclEntry acl : mqttByPrincipal.getOrDefault(principal, List.of())) {
            if (MqttAclMatcher.covers(acl, wanted, verdict.who.principal(), clientId)) {
                verdict.accept(acl);
            }
        }
    }

    /** Returns whether the ACLs allow the client this operation on at least one resource of this type. */
    public boolean mayToAny(ClientPrincipal who, Operation operation, Resource resource) {
        return decideForAny(who, operation, resource).isAllowed();
    }

    /** Decides like {@link #mayToAny}, and also returns the ACL that decided. */
    public Decision decideForAny(ClientPrincipal who, Operation operation, Resource resource) {
        if (image.isSuper(who.principal())) {
            return new Decision(true, Optional.empty());
        }
        var everything = new Verdict(who, roles.of(who), operation);
        at(resource, AclEntry.ANY, false, everything);
        if (everything.denied.isPresent()) {
            return everything.decision();
        }
        Optional<AclEntry> allowing = image.rules().stream()
                .filter(r -> r.resource() == resource && r.allows() && allows(r, operation) && everything.applies(r))
                .filter(r -> !isCovered(r, new Verdict(who, everything.roles, operation)))
                .findFirst();
        return new Decision(allowing.isPresent(), allowing);
    }

    /** Returns whether another ACL denies everything that this one allows. */
    private boolean isCovered(AclEntry rule, Verdict verdict) {
        if (!rule.isPrefix()) {
            at(rule.resource(), rule.name(), false, verdict);
        }
        prefixes(rule.resource(), rule.name(), verdict);
        return verdict.denied.isPresent();
    }

    private void each(Resource resource, String name, Consumer<AclEntry> action) {
        at(resource, name, false, action);
        if (resource == Resource.RESOURCE_TOPIC && TopicNames.isReserved(name)) {
            return;
        }
        if (!name.equals(AclEntry.ANY)) {
            at(resource, AclEntry.ANY, false, action);
        }
        prefixes(resource, name, action);
    }

    private void prefixes(Resource resource, String name, Consumer<AclEntry> action) {
        var lengths = prefixLengths.get(resource);
        if (lengths != null) {
            for (int length : lengths.headSet(name.length(), true)) {
                at(resource, name.substring(0, length), true, action);
            }
        }
    }

    private void at(Resource resource, String name, boolean isPrefix, Consumer<AclEntry> action) {
        byPlace.getOrDefault(new Place(resource, name, isPrefix), List.of()).forEach(action);
    }

    /** Returns whether the ACL includes the operation. Permission to read or change a resource implies permission to describe it. */
    private static boolean allows(AclEntry rule, Operation wanted) {
        var given = rule.operation();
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

    private static boolean forbids(AclEntry rule, Operation wanted) {
        return rule.operation() == wanted || rule.operation() == Operation.OPERATION_ALL;
    }

    /** Collects the first matching ACL that denies and the first that allows. */
    private static final class Verdict implements Consumer<AclEntry> {
        private final ClientPrincipal who;
        private final Set<String> roles;
        private final Operation operation;
        private Optional<AclEntry> denied = Optional.empty();
        private Optional<AclEntry> allowed = Optional.empty();

        Verdict(ClientPrincipal who, Set<String> roles, Operation operation) {
            this.who = who;
            this.roles = roles;
            this.operation = operation;
        }

        boolean applies(AclEntry rule) {
            String principal = rule.principal();
            return (principal.equals(who.principal()) || principal.equals(EVERYBODY) || roles.contains(principal))
                    && (rule.host().equals(AclEntry.ANY) || rule.host().equals(who.host()));
        }

        @Override
        public void accept(AclEntry rule) {
            if (!applies(rule)) {
                return;
            }
            if (rule.allows()) {
                if (allowed.isEmpty() && allows(rule, operation)) {
                    allowed = Optional.of(rule);
                }
            } else if (denied.isEmpty() && forbids(rule, operation)) {
                denied = Optional.of(rule);
            }
        }

        Decision decision() {
            return denied.isPresent() ? new Decision(false, denied) : new Decision(allowed.isPresent(), allowed);
        }
    }
}
