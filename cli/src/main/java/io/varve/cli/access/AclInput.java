// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.SecurityServiceGrpc.getListUsersMethod;

import io.netty.util.NetUtil;
import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.proto.AclProblems;
import io.varve.proto.AclWords;
import io.varve.proto.MqttFilters;
import io.varve.proto.PrincipalNames;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.UserListing;
import java.net.InetAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Turns what an operator typed into principals and ACLs that can match, and refuses the rest. <i>Confined to one command.</i> */
final class AclInput {
    private static final Set<String> BUILT_IN = Set.of(AclWords.ANY, "ANONYMOUS", "OWNER");
    private static final String TOKEN_PREFIX = "oidc:";
    private static final Pattern GROUP = Pattern.compile("(?i)^\\s*group\\s*:\\s*");

    private final @Nullable List<UserListing> users;
    private final Set<String> notes = new LinkedHashSet<>();

    /** @param users null if the caller may not list them */
    AclInput(@Nullable List<UserListing> users) {
        this.users = users;
    }

    static AclInput of(AdminCalls calls) {
        Optional<List<UserListing>> users = calls.fetch(admin -> admin.call(getListUsersMethod())
                .handle((all, failure) -> failure == null ? Optional.of(all.getUsersList()) : Optional.empty()));
        return new AclInput(users.orElse(null));
    }

    /** Returns warnings about accepted input whose effect may surprise the operator. */
    List<String> notes() {
        return List.copyOf(notes);
    }

    void printNotes(Console console) {
        notes.forEach(console::note);
    }

    /** Returns why a stored ACL can never match; empty if it can. */
    Optional<String> problem(AccessRule acl) {
        return AclProblems.of(acl, this::hasPassword);
    }

    /** Returns an ACL that can match, or throws a usage error. */
    AccessRule acl(
            boolean allows,
            String principalName,
            String operation,
            String resourceText,
            String host,
            boolean isLiteral) {
        AccessRule acl = corrected(allows, principalName, operation, resourceText, host, isLiteral);
        problem(acl).ifPresent(cause -> {
            throw CommandFailure.usage("the ACL for \"" + resourceText + "\" can never match: " + cause, hint(acl));
        });
        String name = AclSyntax.principalName(acl.getPrincipal());
        if (!allows
                && (name.equals("OWNER")
                        || user(name).filter(UserListing::getSuperUser).isPresent())) {
            notes.add(name + " is a super user, and ACLs do not apply to super users");
        }
        AclProblems.ofOperation(acl.getResource(), acl.getOperation())
                .ifPresent(cause ->
                        notes.add(AclWords.of(acl.getOperation()) + " grants only describe here, because " + cause));
        boolean isMqtt = acl.getResource() == Resource.RESOURCE_MQTT_TOPIC;
        if (!isLiteral && !acl.getName().equals(AclWords.ANY) && acl.getName().contains(AclWords.ANY)) {
            notes.add((isMqtt ? "only + and # are wildcards" : "only a final * is a wildcard")
                    + ", so this ACL matches only names that contain the character *");
        }
        if (isMqtt && allows && List.of(MqttFilters.levels(acl.getName())).contains(AclWords.MQTT_CLIENT)) {
            notes.add("a client chooses its own id, so %c does not isolate devices from each other; %u does");
        }
        if (acl.getIsPrefix() && acl.getName().equals(".")) {
            notes.add(
                    "a pattern is not a regular expression: .* matches the names that begin with a dot, and * matches all");
        }
        if (acl.getIsPrefix()
                && acl.getResource() == Resource.RESOURCE_TOPIC
                && acl.getName().startsWith("__")) {
            notes.add("a prefix does not match internal topics such as __consumer_offsets; they need their full names");
        }
        return acl;
    }

    /** Returns the request that {@code varve acl test} asks about, or throws a usage error if no client can send it. */
    AccessRule request(String principalName, String operation, String resourceText, String host) {
        AccessRule request = corrected(false, principalName, operation, resourceText, host, false);
        problem(request).ifPresent(cause -> {
            throw CommandFailure.usage(
                    "no client can send this request: " + cause,
                    "for example: varve acl test billing read topic:orders");
        });
        if (request.getIsPrefix()) {
            notes.add("only the name " + request.getName() + " was tested, and longer names may have other ACLs");
        }
        return request;
    }

    /** Finds the stored ACL that is written exactly so, or else the one that the same input creates. */
    Optional<AccessRule> find(List<AccessRule> stored, AccessRule exact) {
        if (stored.contains(exact)) {
            return Optional.of(exact);
        }
        String resourceText = AclWords.resource(exact.getResource(), exact.getName(), exact.getIsPrefix());
        boolean isLiteral = !exact.getIsPrefix() && resourceText.endsWith(AclWords.ANY);
        try {
            return Optional.of(corrected(
                            exact.getAllows(),
                            exact.getPrincipal(),
                            AclWords.of(exact.getOperation()),
                            resourceText,
                            exact.getHost(),
                            isLiteral))
                    .filter(stored::contains);
        } catch (CommandFailure refused) {
            return Optional.empty();
        }
    }

    /** Corrects spaces, letter case, and the forms of subjects and addresses. */
    private AccessRule corrected(
            boolean allows,
            String principalName,
            String operation,
            String resourceText,
            String host,
            boolean isLiteral) {
        String resource = isLiteral ? resourceText : resourceText.strip().replaceFirst(":\\s*", ":");
        String principal = AclSyntax.ROLE.matcher(principalName).lookingAt()
                ? AclWords.ROLE + role(principalName)
                : principal(principalName);
        AccessRule acl = AclSyntax.of(allows, principal, operation, resource, address(host), isLiteral);
        return acl.getResource() == Resource.RESOURCE_CLUSTER
                ? acl.toBuilder().setName(AclWords.CLUSTER).setIsPrefix(false).build()
                : acl;
    }

    /** Returns the name of a role, which may be typed with {@code Role:}, or throws a usage error. */
    static String role(String typed) {
        String name = AclSyntax.ROLE.matcher(typed).replaceFirst("").strip();
        AclProblems.ofRole(name).ifPresent(cause -> {
            throw CommandFailure.usage(
                    "\"" + typed + "\" is not a valid role: " + cause, "name one role, such as Role:analysts");
        });
        return name;
    }

    /** Returns the name of a group in a token, which may be typed with {@code Group:}, or throws a usage error. */
    static String group(String typed) {
        String name = GROUP.matcher(typed).replaceFirst("").strip();
        if (name.isEmpty() || name.equals(AclWords.ANY)) {
            throw CommandFailure.usage(
                    "\"" + typed + "\" does not name a group",
                    "write the group exactly as tokens name it, such as Group:admins");
        }
        return name;
    }

    /** Returns a member of a role, or throws a usage error. */
    String member(String typed) {
        if (AclSyntax.ROLE.matcher(typed).lookingAt()) {
            throw CommandFailure.usage(
                    "the role \"" + typed + "\" cannot be a member of a role", "add its users and groups instead");
        }
        return GROUP.matcher(typed).lookingAt() ? AclWords.GROUP + group(typed) : principal(typed);
    }

    /** Returns a principal that a client can have, or throws a usage error. */
    String principal(String principalName) {
        String typed = principalName.strip().replaceFirst("(?i)^(user\\s*:\\s*)+", "");
        String name = hasPassword(typed) ? typed : normalized(typed);
        AclProblems.ofPrincipal(AclWords.USER + name, this::hasPassword).ifPresent(cause -> {
            throw CommandFailure.usage(
                    "\"" + principalName + "\" is not a valid principal: " + cause,
                    "name one user or certificate at a time; `varve user whoami` prints a client's principal");
        });
        if (!name.equals(typed)) {
            notes.add("the certificate with that subject is known as " + name);
        } else if (name.contains(":") && !name.contains("=")) {
            if (!name.startsWith(TOKEN_PREFIX)) {
                notes.add(name
                        + " can be a token's principal only if the node setting oidc.principal.prefix is its beginning;"
                        + " the default is " + TOKEN_PREFIX);
            }
        } else if (users != null && user(name).isEmpty() && !name.contains("=") && !BUILT_IN.contains(name)) {
            notes.add("there is no user " + name + " yet; names are case-sensitive, and a certificate is known as CN="
                    + name + " unless ssl.principal.mapping.rules maps it");
        }
        return AclWords.USER + name;
    }

    static String normalized(String name) {
        try {
            return PrincipalNames.normalize(name);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(
                    "\"" + name + "\" does not determine the subject of a certificate", String.valueOf(e.getMessage()));
        }
    }

    private static String address(String host) {
        String text = host.strip();
        if (text.isEmpty() || text.equals(AclWords.ANY)) {
            return AclWords.ANY;
        }
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(text);
        if (address == null) {
            throw CommandFailure.usage(
                    "\"" + host + "\" is not an IP address",
                    "give --from one address in numeric form, not a host name or a range");
        }
        return address.getHostAddress();
    }

    private static String hint(AccessRule acl) {
        if (acl.getResource() == Resource.RESOURCE_MQTT_TOPIC) {
            return "for example: write 'mqtt:dev/%u/#', or read 'mqtt:dev/+/status'";
        }
        int star = acl.getName().indexOf('*');
        if (acl.getResource() == Resource.RESOURCE_TOPIC && star > 0) {
            return "use the prefix " + AclWords.shell("topic:" + acl.getName().substring(0, star + 1))
                    + ", which matches more, or create one ACL for each topic";
        }
        return "create one ACL for each name or prefix; `varve acl --help` shows the syntax";
    }

    private boolean hasPassword(String name) {
        return user(name).filter(user -> user.getMechanismsCount() > 0).isPresent();
    }

    private Optional<UserListing> user(String name) {
        return users == null
                ? Optional.empty()
                : users.stream().filter(user -> user.getName().equals(name)).findFirst();
    }
}
