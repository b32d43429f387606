// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.SecurityProtos;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.SecurityImage;
import io.varve.proto.AclProblems;
import io.varve.proto.AclWords;
import io.varve.proto.HealthReason;
import io.varve.proto.PrincipalNames;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Names the stored ACLs, quotas and super users that match no client. The APIs accept what Kafka accepts, and nothing stored is
 * rewritten, so an operator must replace them. <i>Immutable.</i>
 *
 * @param image what the notices were computed from
 */
record SecurityNotices(SecurityImage image, List<ClusterProblem> aclsAndUsers, List<ClusterProblem> quotas) {
    private static final int NAMED_MAX = 5;

    static SecurityNotices of(SecurityImage image) {
        Predicate<String> hasPassword = name ->
                image.user(name).filter(user -> !user.verifiers().isEmpty()).isPresent();
        // A deny that does not match leaves something open, so those come first.
        List<ClusterProblem> acls = image.rules().stream()
                .sorted(Comparator.comparing(AclEntry::allows))
                .map(SecurityProtos::rule)
                .flatMap(acl -> AclProblems.of(acl, hasPassword)
                        .or(() -> Optional.of("ACLs do not apply to super users")
                                .filter(cause -> !acl.getAllows() && image.isSuper(acl.getPrincipal())))
                        .map(cause -> notice(
                                HealthReason.ACL_NEVER_MATCHES,
                                "the ACL \"" + printable(String.join(" ", AclWords.of(acl))) + "\" can never match: "
                                        + cause,
                                "create the intended ACL, then run `" + AclWords.removal(acl) + "`"))
                        .stream())
                .toList();
        List<ClusterProblem> users = image.users().values().stream()
                .filter(user -> user.isSuper() && PrincipalNames.isPrintedSubject(user.name()))
                .map(user -> AclWords.shell(user.name()))
                .map(name -> notice(
                        HealthReason.USER_NEVER_MATCHES,
                        "the super user " + name
                                + " matches no certificate, because a subject must be in RFC 2253 form",
                        "`varve user create --super " + name + "` converts the name; then `varve user delete " + name
                                + "`"))
                .toList();
        List<ClusterProblem> quotas = image.quotas().keySet().stream()
                .flatMap(principal -> AclProblems.ofPrincipal(principal, hasPassword)
                        .map(cause -> quota(AclWords.shell(AclWords.name(principal)), cause))
                        .stream())
                .toList();
        return new SecurityNotices(
                image,
                Stream.concat(bounded(acls, "ACLs", "acl"), bounded(users, "super users", "user"))
                        .toList(),
                bounded(quotas, "quotas", "quota").toList());
    }

    /** The caller needs the permissions that listing ACLs, users and quotas needs. */
    List<ClusterProblem> visibleTo(Caller caller) {
        List<ClusterProblem> visible = new ArrayList<>();
        if (caller.sees(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_CLUSTER, AccessControl.CLUSTER)) {
            visible.addAll(aclsAndUsers);
        }
        if (caller.sees(Operation.OPERATION_DESCRIBE_CONFIGS, Resource.RESOURCE_CLUSTER, AccessControl.CLUSTER)) {
            visible.addAll(quotas);
        }
        return visible;
    }

    private static ClusterProblem quota(String name, String cause) {
        return notice(
                HealthReason.QUOTA_NEVER_MATCHES,
                "the quota of " + name + " can never apply: " + cause,
                "set the intended quota, then run `varve quota set " + name + " --produce none --consume none`");
    }

    private static Stream<ClusterProblem> bounded(List<ClusterProblem> all, String kind, String command) {
        return all.size() <= NAMED_MAX
                ? all.stream()
                : Stream.concat(
                        all.stream().limit(NAMED_MAX),
                        Stream.of(notice(
                                HealthReason.valueOf(all.get(0).getReason()),
                                all.size() + " " + kind + " can never match, of which " + NAMED_MAX + " are named here",
                                "`varve " + command + " list` shows all of them")));
    }

    private static String printable(String text) {
        return text.replaceAll("\\p{Cc}", "?");
    }

    private static ClusterProblem notice(HealthReason reason, String message, String nextStep) {
        return reason.finding("", message, nextStep);
    }
}
