// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static io.varve.proto.v1.Operation.OPERATION_ALL;
import static io.varve.proto.v1.Operation.OPERATION_ALTER;
import static io.varve.proto.v1.Operation.OPERATION_ALTER_CONFIGS;
import static io.varve.proto.v1.Operation.OPERATION_CLUSTER_ACTION;
import static io.varve.proto.v1.Operation.OPERATION_CREATE;
import static io.varve.proto.v1.Operation.OPERATION_DELETE;
import static io.varve.proto.v1.Operation.OPERATION_DESCRIBE;
import static io.varve.proto.v1.Operation.OPERATION_DESCRIBE_CONFIGS;
import static io.varve.proto.v1.Operation.OPERATION_IDEMPOTENT_WRITE;
import static io.varve.proto.v1.Operation.OPERATION_READ;
import static io.varve.proto.v1.Operation.OPERATION_WRITE;

import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Finds ACLs that match no request. The command line refuses them, and the health check names those that were stored through the APIs,
 * which accept what Kafka accepts. Every method returns the cause as a clause, or empty if there is none.
 */
public final class AclProblems {
    private static final Pattern TOPIC = Pattern.compile("[A-Za-z0-9._-]{1,249}");
    private static final Pattern ROLE = Pattern.compile("[A-Za-z0-9._-]{1,100}");
    /** Finds %u and %c in any letter case, but not a percent-encoded byte such as %c3. */
    private static final Pattern PLACEHOLDER = Pattern.compile("(?i)%(u|c(?![0-9a-f]))");

    private static final String INTERNAL_TOPICS = "__varve";
    private static final String MAPPED_IPV4 = "0:0:0:0:0:ffff:";
    private static final Set<String> UNSPECIFIED_HOSTS = Set.of("0.0.0.0", "0:0:0:0:0:0:0:0");
    private static final Set<Operation> IMPLY_DESCRIBE =
            Set.of(OPERATION_READ, OPERATION_WRITE, OPERATION_DELETE, OPERATION_ALTER);
    private static final Map<Resource, List<Operation>> OPERATIONS = Map.of(
            Resource.RESOURCE_TOPIC,
            List.of(
                    OPERATION_READ,
                    OPERATION_WRITE,
                    OPERATION_CREATE,
                    OPERATION_DELETE,
                    OPERATION_ALTER,
                    OPERATION_DESCRIBE,
                    OPERATION_DESCRIBE_CONFIGS,
                    OPERATION_ALTER_CONFIGS),
            Resource.RESOURCE_GROUP,
            List.of(
                    OPERATION_READ,
                    OPERATION_DELETE,
                    OPERATION_DESCRIBE,
                    OPERATION_DESCRIBE_CONFIGS,
                    OPERATION_ALTER_CONFIGS),
            Resource.RESOURCE_TRANSACTIONAL_ID,
            List.of(OPERATION_WRITE, OPERATION_DESCRIBE),
            Resource.RESOURCE_SUBJECT,
            List.of(OPERATION_READ, OPERATION_WRITE, OPERATION_DELETE, OPERATION_DESCRIBE, OPERATION_ALTER_CONFIGS),
            Resource.RESOURCE_MQTT_TOPIC,
            List.of(OPERATION_READ, OPERATION_WRITE),
            Resource.RESOURCE_CLUSTER,
            List.of(
                    OPERATION_CREATE,
                    OPERATION_ALTER,
                    OPERATION_DESCRIBE,
                    OPERATION_CLUSTER_ACTION,
                    OPERATION_DESCRIBE_CONFIGS,
                    OPERATION_ALTER_CONFIGS,
                    OPERATION_IDEMPOTENT_WRITE));

    private AclProblems() {}

    /** @param hasPassword whether a user of this name can log in with a password */
    public static Optional<String> of(AccessRule acl, Predicate<String> hasPassword) {
        boolean grantsDescribe = acl.getAllows()
                && acl.getResource() != Resource.RESOURCE_MQTT_TOPIC
                && IMPLY_DESCRIBE.contains(acl.getOperation());
        String principal = acl.getPrincipal();
        return (principal.startsWith(AclWords.ROLE)
                        ? ofRole(principal.substring(AclWords.ROLE.length()))
                        : ofPrincipal(principal, hasPassword))
                .or(() -> ofName(acl.getResource(), acl.getName(), acl.getIsPrefix()))
                .or(() -> ofOperation(acl.getResource(), acl.getOperation()).filter(cause -> !grantsDescribe))
                .or(() -> ofHost(acl.getHost()));
    }

    public static Optional<String> ofPrincipal(String principal, Predicate<String> hasPassword) {
        String name = principal.startsWith(AclWords.USER) ? principal.substring(AclWords.USER.length()) : principal;
        return hasPassword.test(name) ? Optional.empty() : PrincipalNames.problem(name);
    }

    /** @param name without {@code Role:} */
    public static Optional<String> ofRole(String name) {
        return unless(ROLE.matcher(name).matches(), "a role's name has 1 to 100 of the characters A-Z a-z 0-9 . _ -");
    }

    public static Optional<String> ofOperation(Resource resource, Operation operation) {
        List<Operation> operations = OPERATIONS.getOrDefault(resource, List.of());
        return unless(
                operation == OPERATION_ALL || operations.contains(operation),
                AclWords.withArticle(resource) + " has only the operations "
                        + operations.stream().map(AclWords::of).collect(Collectors.joining(", ")));
    }

    private static Optional<String> ofName(Resource resource, String name, boolean isPrefix) {
        if (name.equals(AclWords.ANY) && !isPrefix) {
            return Optional.empty();
        }
        return switch (resource) {
            case RESOURCE_TOPIC -> ofTopic(name, isPrefix);
            case RESOURCE_MQTT_TOPIC -> ofMqttFilter(name, isPrefix);
            case RESOURCE_CLUSTER ->
                unless(
                        isPrefix ? AclWords.CLUSTER.startsWith(name) : AclWords.CLUSTER.equals(name),
                        "the cluster's name in ACLs is always " + AclWords.CLUSTER);
            default ->
                unless(isPrefix || !name.isBlank(), "the name of a " + AclWords.of(resource) + " cannot be blank");
        };
    }

    private static Optional<String> ofTopic(String name, boolean isPrefix) {
        if (name.contains(AclWords.ANY)) {
            return Optional.of("a topic pattern is a full name, a prefix, or * alone, and no topic name contains *");
        }
        if (isPrefix && name.startsWith(INTERNAL_TOPICS)) {
            return Optional.of("internal topics are matched by their full names only");
        }
        return unless(
                TOPIC.matcher(name).matches() && (isPrefix || !(name.equals(".") || name.equals(".."))),
                "a topic name has 1 to 249 of the characters A-Z a-z 0-9 . _ - and is neither . nor ..");
    }

    /** The metadata machine refuses these ACLs, so a change of what is accepted needs a feature level. */
    public static Optional<String> ofMqttFilter(String filter, boolean isPrefix) {
        if (isPrefix) {
            return Optional.of("the wildcards of an MQTT topic filter are + and #, and it cannot be a prefix");
        }
        if (MqttFilters.isShared(filter)) {
            return Optional.of("a shared subscription is authorized by its filter without $share/GROUP/");
        }
        if (filter.chars().anyMatch(Character::isISOControl)) {
            return Optional.of("it contains a control character");
        }
        for (String level : MqttFilters.levels(filter)) {
            boolean isPlaceholder = level.equals(AclWords.MQTT_USER) || level.equals(AclWords.MQTT_CLIENT);
            if (level.equals(MqttFilters.KEY)
                    || (!isPlaceholder && PLACEHOLDER.matcher(level).find())) {
                return Optional.of("the only placeholders are %u and %c, in lower case and as whole levels");
            }
        }
        return Optional.ofNullable(MqttFilters.filterProblem(filter));
    }

    private static Optional<String> ofHost(String host) {
        return unless(
                        !UNSPECIFIED_HOSTS.contains(host),
                        "no client connects from " + host + ", and * means any address")
                .or(() -> unless(!host.startsWith(MAPPED_IPV4), "an IPv4 client is known by its IPv4 address"));
    }

    private static Optional<String> unless(boolean canMatch, String cause) {
        return canMatch ? Optional.empty() : Optional.of(cause);
    }
}
