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
 * What follows from all rules, as Kafka reads them: what is forbidden is never allowed, and what no rule allows is not either.
 * One difference: topics of the cluster itself are reached by their full name only, not by prefixes or {@code *}.
 * An ACL that names a role applies to its members, whether it allows or denies. *Immutable.*
 */
public final class AclIndex {

    private static final String EVERYBODY = ClientPrincipal.USER + AclEntry.ANY;

    private final SecurityImage image;
    private final Roles roles;
    private final Map<Place, List<AclEntry>> byPlace = new HashMap<>();
    private final Map<Resource, TreeSet<Integer>> prefixLengths = new HashMap<>();
    private final Map<String, List<AclEntry>> mqttByPrincipal = new HashMap<>();

    /** Where rules stand that are for the same names. */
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

    /** What this was made from. */
    public SecurityImage image() {
        return image;
    }

    public Roles roles() {
        return roles;
    }

    /** @param rule that decided; empty if none did: a super user, or somebody whom no rule names */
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
     * Decides about an MQTT topic name or a subscription's filter. An ACL counts only if it covers the whole filter, so a subscription may include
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

    /** Whether somebody may do this to anything of its kind, as far as rules say. */
    public boolean mayToAny(ClientPrincipal who, Operation operation, Resource resource) {
        return decideForAny(who, operation, resource).isAllowed();
    }

    /** As {@link #mayToAny}, with an ACL that allows it. */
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

    /** Whether everything that this rule allows is forbidden by another. */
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

    /** Who may change something, or read it, may know of it. */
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

    /** What the rules seen so far come to. */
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
