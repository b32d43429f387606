// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.CommandFailure;
import io.varve.proto.AclWords;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Parses and formats ACLs in the command line's syntax: {@code allow billing read topic:orders-*}. */
public final class AclSyntax {
    private static final String USER = AclWords.USER;
    private static final String ANY = AclWords.ANY;

    /** The beginning of a role, as people type it. */
    static final Pattern ROLE = Pattern.compile("(?i)^\\s*role\\s*:\\s*");

    private AclSyntax() {}

    /**
     * Reads an ACL without correcting it, so that every stored one can be named.
     *
     * @param isLiteral whether a final {@code *} is part of the name
     */
    static AccessRule of(
            boolean allows,
            String principalName,
            String operation,
            String resourceText,
            String host,
            boolean isLiteral) {
        int colon = resourceText.indexOf(':');
        Resource resource = resource(colon < 0 ? resourceText : resourceText.substring(0, colon));
        String name = colon < 0 ? "" : resourceText.substring(colon + 1);
        if (name.isEmpty() && resource != Resource.RESOURCE_CLUSTER) {
            throw CommandFailure.usage(
                    "\"" + resourceText + "\" does not name " + AclWords.withArticle(resource),
                    "write " + AclWords.of(resource) + ":NAME, or " + AclWords.of(resource) + ":* for all");
        }
        boolean isPrefix = !isLiteral && name.length() > 1 && name.endsWith(ANY);
        return AccessRule.newBuilder()
                .setAllows(allows)
                .setPrincipal(principal(principalName))
                .setHost(host.isEmpty() ? ANY : host)
                .setOperation(operation(operation))
                .setResource(resource)
                .setIsPrefix(isPrefix)
                .setName(name.isEmpty() ? AclWords.CLUSTER : name.substring(0, name.length() - (isPrefix ? 1 : 0)))
                .build();
    }

    /** Adds {@code User:} to a name that has neither that prefix nor {@code Role:}. */
    static String principal(String principalName) {
        if (principalName.startsWith(USER) || principalName.startsWith(AclWords.ROLE)) {
            return principalName;
        }
        Matcher role = ROLE.matcher(principalName);
        return role.lookingAt() ? AclWords.ROLE + principalName.substring(role.end()) : USER + principalName;
    }

    static String principalName(String principal) {
        return principal.startsWith(USER) ? principal.substring(USER.length()) : principal;
    }

    static Operation operation(String text) {
        String wanted = text.strip().toUpperCase(Locale.ROOT).replace('-', '_');
        List<Operation> known = Arrays.stream(Operation.values())
                .filter(o -> o != Operation.UNRECOGNIZED && o != Operation.OPERATION_UNSPECIFIED)
                .toList();
        return known.stream()
                .filter(o -> o.name().equals("OPERATION_" + wanted))
                .findFirst()
                .orElseThrow(() -> CommandFailure.usage(
                        "\"" + text + "\" is not an operation",
                        "use one of " + known.stream().map(AclWords::of).collect(Collectors.joining(", "))));
    }

    private static Resource resource(String text) {
        String wanted = text.strip().toUpperCase(Locale.ROOT).replace('-', '_');
        if (wanted.equals("QUEUE")) {
            return Resource.RESOURCE_GROUP; // Q22
        }
        if (wanted.equals("MQTT")) {
            return Resource.RESOURCE_MQTT_TOPIC;
        }
        return Arrays.stream(Resource.values())
                .filter(r -> r != Resource.UNRECOGNIZED && r != Resource.RESOURCE_UNSPECIFIED)
                .filter(r -> r.name().equals("RESOURCE_" + wanted))
                .findFirst()
                .orElseThrow(() -> CommandFailure.usage(
                        "\"" + text + "\" is not a resource type",
                        "write topic:NAME, group:NAME, transactional-id:NAME, subject:NAME, mqtt:FILTER or cluster"));
    }

    /** Formats an ACL as command arguments. */
    public static String of(AccessRule rule) {
        return String.join(" ", AclWords.of(rule));
    }
}
