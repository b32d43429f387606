// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.acl;

import static io.varve.broker.state.AccessState.key;

import io.varve.broker.state.AccessState;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.machine.SecurityCommands;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.Provenance;
import io.varve.mirror.api.SourceAcl;
import io.varve.proto.AclWords;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** Compares a source's ACLs with this cluster's (X19). <i>Pure.</i> */
public final class AclDifference {
    /** The kind under which a link remembers its ACLs. A link that later follows the whole cluster finds them there. */
    public static final String KIND = AccessState.NAME;

    private static final Map<String, Resource> RESOURCES = Map.of(
            "CLUSTER", Resource.RESOURCE_CLUSTER,
            "TOPIC", Resource.RESOURCE_TOPIC,
            "GROUP", Resource.RESOURCE_GROUP,
            "TRANSACTIONAL_ID", Resource.RESOURCE_TRANSACTIONAL_ID);

    /** Varve has no request that these resource types and operations govern, so it loses nothing by leaving out even a DENY. */
    private static final Set<String> ABSENT_FEATURES =
            Set.of("DELEGATION_TOKEN", "USER", "CREATE_TOKENS", "DESCRIBE_TOKENS", "TWO_PHASE_COMMIT");

    /** DENY ACLs come first, so that a copy that is interrupted allows no more than the source does. */
    final SortedSet<AclEntry> missing =
            new TreeSet<>(Comparator.comparing(AclEntry::allows).thenComparing(Comparator.naturalOrder()));

    final List<MirrorFinding> problems = new ArrayList<>();
    final List<MirrorFinding> skipped = new ArrayList<>();
    final SortedSet<String> missingUsers = new TreeSet<>();
    int present;

    /** The local ACLs that the source has too. */
    final SortedSet<AclEntry> shared = new TreeSet<>();

    private final MetadataImage image;

    AclDifference(MetadataImage image, Collection<SourceAcl> acls, Collection<String> scramUsers) {
        this.image = image;
        new LinkedHashSet<>(acls).forEach(this::compare);
        missingUsers.addAll(scramUsers);
        missingUsers.removeIf(image.security().users()::containsKey);
    }

    /** Returns the local ACLs that the source lacks, with the ALLOWs first (X27). Kafka's protocol does not list those for MQTT and subjects. */
    List<AclEntry> extra() {
        return image.security().rules().stream()
                .filter(acl -> RESOURCES.containsValue(acl.resource()) && !shared.contains(acl))
                .sorted(Comparator.comparing(AclEntry::allows).reversed())
                .toList();
    }

    static long hash(AclEntry acl) {
        return Provenance.hash(key(acl));
    }

    /** Reports the local ACLs that are not among those of the source. */
    public static void report(MetadataImage image, MirrorLink link, List<SourceAcl> acls, Findings found) {
        for (AclEntry acl : new AclDifference(image, acls, List.of()).extra()) {
            found.add(
                    link.copied().of(KIND).contains(hash(acl))
                            ? Provenance.removed(
                                    "state=" + KIND,
                                    key(acl),
                                    "remove it with varve mirror acls " + link.name() + " --apply --prune")
                            : Provenance.onlyHere("state=" + KIND, key(acl)));
        }
    }

    private void compare(SourceAcl acl) {
        convert(acl).filter(image.security().rules()::contains).ifPresent(shared::add);
        if (isFence(acl)) {
            skipped.add(finding(
                    "FENCING_ACL",
                    acl,
                    "it fences the source's producers, and would do the same here",
                    "if it is meant to last, add it with varve acl deny before the promotion"));
            return;
        }
        if (ABSENT_FEATURES.contains(acl.resourceType()) || ABSENT_FEATURES.contains(acl.operation())) {
            skipped.add(finding("FEATURE_ABSENT", acl, "Varve has no request that it applies to", ""));
            return;
        }
        AclEntry entry = convert(acl).orElse(null);
        if (entry == null) {
            refuse(acl, "Varve does not know its resource type, pattern type or operation", "");
            return;
        }
        MetadataError invalid = SecurityCommands.problem(entry).orElse(null);
        if (invalid != null) {
            refuse(acl, invalid.message(), invalid.hint());
        } else if (image.security().rules().contains(entry)) {
            present++;
            noteUser(acl.principal());
        } else if (!entry.allows() && isEmptyRole(entry.principal())) {
            refuse(
                    acl,
                    "the role has no members here, so it would deny nothing",
                    "add its members with varve role add");
        } else {
            missing.add(entry);
            noteUser(acl.principal());
        }
    }

    /** X21: the ACL that {@code check} suggests for stopping the source's producers. */
    private static boolean isFence(SourceAcl acl) {
        return !acl.allows()
                && acl.principal().equals(ClientPrincipal.USER + AclEntry.ANY)
                && acl.host().equals(AclEntry.ANY)
                && acl.resourceType().equals("TOPIC")
                && acl.operation().equals("WRITE");
    }

    private static Optional<AclEntry> convert(SourceAcl acl) {
        Resource resource = RESOURCES.get(acl.resourceType());
        boolean isPrefix = acl.patternType().equals("PREFIXED");
        if (resource == null || !(isPrefix || acl.patternType().equals("LITERAL"))) {
            return Optional.empty();
        }
        return Arrays.stream(Operation.values())
                .filter(operation -> operation.name().equals("OPERATION_" + acl.operation()))
                .findFirst()
                .map(operation -> new AclEntry(
                        acl.principal(), acl.host(), resource, acl.name(), isPrefix, operation, acl.allows()));
    }

    /** Kafka's protocol does not list the members of roles, so they are not copied. */
    private boolean isEmptyRole(String principal) {
        return principal.startsWith(AclWords.ROLE)
                && image.entityConfigs()
                        .of(EntityType.ROLE, principal.substring(AclWords.ROLE.length()))
                        .isEmpty();
    }

    /** A name with {@code =} is the subject of a certificate, which needs no user. */
    private void noteUser(String principal) {
        if (principal.startsWith(ClientPrincipal.USER) && !principal.equals(ClientPrincipal.ANONYMOUS)) {
            String name = principal.substring(ClientPrincipal.USER.length());
            if (!name.equals(AclEntry.ANY) && !name.contains("=")) {
                missingUsers.add(name);
            }
        }
    }

    private void refuse(SourceAcl acl, String cause, String nextStep) {
        if (acl.allows()) {
            skipped.add(finding("ALLOW_NOT_SUPPORTED", acl, cause, nextStep));
        } else {
            String fallback = "replace or remove it on the source, or create the ACLs with varve acl";
            problems.add(finding("DENY_NOT_SUPPORTED", acl, cause, nextStep.isEmpty() ? fallback : nextStep));
        }
    }

    private static MirrorFinding finding(String reason, SourceAcl acl, String cause, String nextStep) {
        String message = "the ACL that " + (acl.allows() ? "allows " : "denies ") + acl.principal() + " from host "
                + acl.host() + " " + acl.operation() + " on " + acl.patternType() + " " + acl.resourceType() + " "
                + acl.name() + " is not copied: " + cause;
        return Findings.of(reason, "principal=" + acl.principal(), message, nextStep);
    }
}
