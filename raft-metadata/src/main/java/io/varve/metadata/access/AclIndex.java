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
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * What follows from all rules, as Kafka reads them: what is forbidden is never allowed, and what no rule allows is not either.
 * One difference: topics of the cluster itself are reached by their full name only, not by prefixes or {@code *}.
 * *Immutable.*
 */
public final class AclIndex {

    private final SecurityImage image;
    private final Map<Place, List<AclEntry>> byPlace = new HashMap<>();
    private final Map<Resource, TreeSet<Integer>> prefixLengths = new HashMap<>();
    private final Map<String, List<AclEntry>> mqttByPrincipal = new HashMap<>();

    /** Where rules stand that are for the same names. */
    private record Place(Resource resource, String name, boolean isPrefix) {}

    public AclIndex(SecurityImage image) {
        this.image = image;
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

    /** @param rule that decided; empty if none did: a super user, or somebody whom no rule names */
    public record Decision(boolean isAllowed, Optional<AclEntry> rule) {}

    public Decision decide(ClientPrincipal who, Operation operation, Resource resource, String name) {
        if (image.isSuper(who.principal())) {
            return new Decision(true, Optional.empty());
        }
        var verdict = new Verdict(who, operation);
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
        var verdict = new Verdict(who, operation);
        for (String principal : List.of(who.principal(), ClientPrincipal.USER + AclEntry.ANY)) {
            for (AclEntry acl : mqttByPrincipal.getOrDefault(principal, List.of())) {
                if (MqttAclMatcher.covers(acl, wanted, who.principal(), clientId)) {
                    verdict.accept(acl);
                }
            }
        }
        return verdict.decision();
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
        var everything = new Verdict(who, operation);
        at(resource, AclEntry.ANY, false, everything);
        if (everything.denied.isPresent()) {
            return everything.decision();
        }
        Optional<AclEntry> allowing = image.rules().stream()
                .filter(r -> r.resource() == resource && r.allows() && allows(r, operation) && isFor(r, who))
                .filter(r -> !isCovered(r, who, operation))
                .findFirst();
        return new Decision(allowing.isPresent(), allowing);
    }

    /** Whether everything that this rule allows is forbidden by another. */
    private boolean isCovered(AclEntry rule, ClientPrincipal who, Operation operation) {
        var verdict = new Verdict(who, operation);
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

    private static boolean isFor(AclEntry rule, ClientPrincipal who) {
        return (rule.principal().equals(who.principal())
                        || rule.principal().equals(ClientPrincipal.USER + AclEntry.ANY))
                && (rule.host().equals(AclEntry.ANY) || rule.host().equals(who.host()));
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
        private final Operation operation;
        private Optional<AclEntry> denied = Optional.empty();
        private Optional<AclEntry> allowed = Optional.empty();

        Verdict(ClientPrincipal who, Operation operation) {
            this.who = who;
            this.operation = operation;
        }

        @Override
        public void accept(AclEntry rule) {
            if (!isFor(rule, who)) {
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
