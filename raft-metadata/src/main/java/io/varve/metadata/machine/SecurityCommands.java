// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.Quota;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.access.Verifier;
import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.command.CommandBody.DeleteUser;
import io.varve.metadata.command.CommandBody.OfSecurity;
import io.varve.metadata.command.CommandBody.RevokeCertificate;
import io.varve.metadata.command.CommandBody.SetAccessMode;
import io.varve.metadata.command.CommandBody.SetQuota;
import io.varve.metadata.command.CommandBody.SetUser;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.CommandResult.Rejected;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataRecord.AccessModeRecord;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.metadata.image.MetadataRecord.QuotaRecord;
import io.varve.metadata.image.MetadataRecord.RevocationRecord;
import io.varve.metadata.image.MetadataRecord.RuleRecord;
import io.varve.metadata.image.MetadataRecord.RuleRemovedRecord;
import io.varve.metadata.image.MetadataRecord.UserRecord;
import io.varve.metadata.image.MetadataRecord.UserRemovedRecord;
import io.varve.proto.AclProblems;
import io.varve.proto.AclWords;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Commands that change users, ACLs, quotas, revocations and the access mode.
 *
 * <ul>
 *   <li>S1: only super users, the owner of a data directory and the cluster itself change super users and the mode, and revoke certificates.
 *   <li>S2: names, keys and ACLs are valid.
 *   <li>S3: the index of a user only increases; deleting a user deletes their ACLs, unless the command keeps them.
 *   <li>S4: the numbers of users, ACLs, quotas and revocations are limited.
 * </ul>
 */
public final class SecurityCommands {

    public static final int MAX_USERS = 10_000;
    public static final int MAX_ACLS = 50_000;

    /** Kafka's bounds for the number of SCRAM iterations. */
    public static final int MIN_ITERATIONS = 4_096;

    public static final int MAX_ITERATIONS = 16_384;

    private static final int MAX_NAME_LENGTH = 255;
    private static final int MIN_SALT_BYTES = 8;
    private static final int MAX_SALT_BYTES = 64;

    /** Java's format of a client's address. An ACL with any other text would match no client, and so deny nothing. */
    private static final Pattern HOST = Pattern.compile("\\*|N(\\.N){3}|H(:H){7}"
            .replace("N", "(25[0-5]|(2[0-4]|1\\d|[1-9])?\\d)")
            .replace("H", "(0|[1-9a-f][0-9a-f]{0,3})"));

    private SecurityCommands() {}

    /** Refuses a security command that names no principal. The machine calls this before the command's handler. */
    static Optional<CommandResult> principalRefusal(MetadataCommand command) {
        return command.body() instanceof OfSecurity && command.principal().isEmpty()
                ? Optional.of(refused(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        "the request to change users or ACLs has no principal",
                        ""))
                : Optional.empty();
    }

    static CommandResult setMode(Draft draft, SetAccessMode c) {
        String principal = draft.principal();
        if (!draft.image().security().isSuper(principal)) {
            return onlyForSuperUsers(principal, "change the security mode");
        }
        var security = draft.image().security();
        if (c.secret().isEmpty()) {
            return refused(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "the request to change the security mode has no secret",
                    "");
        }
        if (!security.isDecided()) {
            draft.emit(new AccessModeRecord(c.mode(), c.secret()));
        } else if (!c.onlyFirst() && security.mode() != c.mode()) {
            draft.emit(new AccessModeRecord(c.mode(), security.secret()));
        }
        return new Done();
    }

    static CommandResult setQuota(Draft draft, SetQuota c) {
        var quotas = draft.image().security().quotas();
        var before = quotas.getOrDefault(c.principal(), Quota.NONE);
        var after = new Quota(c.produce().orElse(before.produce()), c.consume().orElse(before.consume()));
        if (!isPrincipal(c.principal()) || after.produce() < 0 || after.consume() < 0) {
            return refused(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "a produce quota of " + after.produce() + " and a consume quota of " + after.consume()
                            + " bytes per second for \"" + c.principal() + "\" are not valid",
                    "use the principal User:NAME or User:*, and a rate above 0, or 0 for no quota");
        }
        if (after.equals(before)) {
            return new Done();
        }
        if (before.equals(Quota.NONE) && quotas.size() >= MAX_USERS) {
            return tooMany("quotas", MAX_USERS, "remove the quotas that are no longer needed");
        }
        draft.emit(new QuotaRecord(c.principal(), after));
        return new Done();
    }

    static CommandResult revoke(Draft draft, RevokeCertificate c) {
        String principal = draft.principal();
        var security = draft.image().security();
        if (!security.isSuper(principal)) { // S1: the certificate may belong to a super user or a node.
            return onlyForSuperUsers(principal, "revoke a certificate");
        }
        if (!c.serial().matches("0|[1-9a-f][0-9a-f]{0,39}")) {
            return refused(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "\"" + c.serial() + "\" is not a certificate serial number",
                    "use up to 40 hexadecimal digits (0-9 and a-f) without leading zeros");
        }
        if (security.revoked().contains(c.serial())) {
            return new Done();
        }
        if (security.revoked().size() >= MAX_ACLS) {
            return refused(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "there would be more than " + MAX_ACLS + " revoked certificates",
                    "replace the CA instead");
        }
        draft.emit(new RevocationRecord(c.serial()));
        return new Done();
    }

    static CommandResult setUser(Draft draft, SetUser c) {
        String principal = draft.principal();
        var security = draft.image().security();
        var before = security.user(c.name());
        var problem = problem(c);
        if (problem.isPresent()) {
            return new Rejected(problem.get());
        }
        if (c.mustBeNew() && before.isPresent()) {
            return refused(
                    ErrorReason.ERROR_REASON_DUPLICATE_RESOURCE,
                    "user " + c.name() + " already exists",
                    "to change the password, run varve user password " + c.name());
        }
        if (c.mustExist() && before.isEmpty()) {
            return unknownUser(c.name());
        }
        boolean wasSuper = before.filter(UserImage::isSuper).isPresent();
        boolean isSuper = c.isSuper().orElse(wasSuper);
        if ((wasSuper || isSuper) && !security.isSuper(principal)) {
            return onlyForSuperUsers(principal, "create or change a super user");
        }
        if (before.isEmpty() && security.users().size() >= MAX_USERS) {
            return tooMany("users", MAX_USERS, "delete the users that are no longer needed");
        }
        var verifiers = new TreeMap<ScramMechanism, Verifier>();
        before.ifPresent(user -> user.verifiers().forEach(v -> verifiers.put(v.mechanism(), v)));
        c.removed().forEach(verifiers::remove);
        c.verifiers().forEach(v -> verifiers.put(v.mechanism(), v));
        if (verifiers.isEmpty() && !isSuper && before.isPresent()) {
            draft.emit(new UserRemovedRecord(c.name()));
            return new Done();
        }
        draft.emit(new UserRecord(new UserImage(
                c.name(),
                isSuper,
                List.copyOf(verifiers.values()),
                draft.context().index())));
        return new Done();
    }

    static CommandResult deleteUser(Draft draft, DeleteUser c) {
        String principal = draft.principal();
        var security = draft.image().security();
        var user = security.user(c.name());
        if (user.isEmpty()) {
            return unknownUser(c.name());
        }
        if (user.get().isSuper() && !security.isSuper(principal)) {
            return onlyForSuperUsers(principal, "delete a super user");
        }
        draft.emit(new UserRemovedRecord(c.name()));
        if (!c.keepRules()) {
            security.rules().stream()
                    .filter(acl -> acl.principal().equals(ClientPrincipal.USER + c.name()))
                    .forEach(acl -> draft.emit(new RuleRemovedRecord(acl)));
            if (security.quotas().containsKey(ClientPrincipal.USER + c.name())) {
                draft.emit(new QuotaRecord(ClientPrincipal.USER + c.name(), Quota.NONE));
            }
            leaveRoles(draft, ClientPrincipal.USER + c.name());
        }
        return new Done();
    }

    /** S3: the next user of the same name must not inherit the roles. */
    private static void leaveRoles(Draft draft, String principal) {
        draft.image().security().roles().forEach((role, configs) -> {
            if (configs.containsKey(principal)) {
                var rest = new TreeMap<>(configs);
                rest.remove(principal);
                draft.emit(new EntityConfigRecord(EntityType.ROLE, role, rest));
            }
        });
    }

    static CommandResult changeRules(Draft draft, ChangeRules c) {
        var problem = c.added().stream()
                .flatMap(r -> problem(r, draft.image().featureLevel()).stream())
                .findFirst();
        if (problem.isPresent()) {
            return new Rejected(problem.get());
        }
        var before = draft.image().security().rules();
        var after = before.minusAll(c.removed()).plusAll(c.added());
        if (after.size() > MAX_ACLS && after.size() > before.size()) {
            return tooMany("ACLs", MAX_ACLS, "remove some, or cover several resources with one prefixed ACL");
        }
        before.stream().filter(r -> !after.contains(r)).forEach(r -> draft.emit(new RuleRemovedRecord(r)));
        after.stream().filter(r -> !before.contains(r)).forEach(r -> draft.emit(new RuleRecord(r)));
        return new Done();
    }

    /** Returns why this user is invalid (S2), or empty if it is valid. */
    public static Optional<MetadataError> problem(SetUser c) {
        return badName(c.name())
                .or(() -> badNameForPassword(c))
                .or(() -> c.verifiers().stream().flatMap(v -> bad(v).stream()).findFirst());
    }

    private static Optional<MetadataError> badName(String name) {
        boolean isLegal = !name.isBlank()
                && name.equals(name.strip())
                && name.length() <= MAX_NAME_LENGTH
                && name.codePoints().noneMatch(Character::isISOControl)
                && !name.equals(AclEntry.ANY)
                && !ClientPrincipal.ANONYMOUS.equals(ClientPrincipal.USER + name)
                && !ClientPrincipal.OWNER.equals(ClientPrincipal.USER + name);
        return isLegal
                ? Optional.empty()
                : bad(
                        ErrorReason.ERROR_REASON_UNACCEPTABLE_CREDENTIAL,
                        "\"" + name + "\" is not a valid user name",
                        "use 1 to " + MAX_NAME_LENGTH
                                + " characters without leading or trailing spaces; *, ANONYMOUS and OWNER are reserved");
    }

    private static Optional<MetadataError> bad(Verifier v) {
        int keyLength = v.mechanism().keyLength();
        if (v.iterations() < MIN_ITERATIONS || v.iterations() > MAX_ITERATIONS) {
            return bad(
                    ErrorReason.ERROR_REASON_UNACCEPTABLE_CREDENTIAL,
                    "the password was hashed with " + v.iterations() + " iterations, which is out of range",
                    "use " + MIN_ITERATIONS + " to " + MAX_ITERATIONS + " iterations");
        }
        if (v.salt().length() < MIN_SALT_BYTES
                || v.salt().length() > MAX_SALT_BYTES
                || v.storedKey().length() != keyLength
                || v.serverKey().length() != keyLength) {
            return bad(
                    ErrorReason.ERROR_REASON_UNACCEPTABLE_CREDENTIAL,
                    "the salt or the keys have the wrong length for "
                            + v.mechanism().word(),
                    "use " + MIN_SALT_BYTES + " to " + MAX_SALT_BYTES + " bytes for the salt and " + keyLength
                            + " bytes for each key");
        }
        return Optional.empty();
    }

    private static boolean isPrincipal(String text) {
        return isPrincipal(ClientPrincipal.USER, text);
    }

    private static boolean isPrincipal(String type, String text) {
        return text.startsWith(type)
                && text.length() > type.length()
                && text.length() <= type.length() + MAX_NAME_LENGTH;
    }

    /** Checks the name of a user with a password. SCRAM in Kafka's clients supports only ASCII, and HTTP Basic ends a name at a colon. */
    private static Optional<MetadataError> badNameForPassword(SetUser c) {
        return c.verifiers().isEmpty() || c.name().matches("[ -~&&[^:]]+")
                ? Optional.empty()
                : bad(
                        ErrorReason.ERROR_REASON_UNACCEPTABLE_CREDENTIAL,
                        "\"" + c.name() + "\" is not a valid name for a user with a password",
                        "use only printable ASCII characters and no colon");
    }

    /** Returns why this ACL is invalid (S2), or empty if it is valid. */
    public static Optional<MetadataError> problem(AclEntry acl) {
        return problem(acl, FeatureRange.BASELINE);
    }

    private static Optional<MetadataError> problem(AclEntry acl, int featureLevel) {
        boolean isRole = isPrincipal(AclWords.ROLE, acl.principal());
        if (isRole && featureLevel < FeatureRange.ENTITY_CONFIGS) {
            return bad(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "an ACL for a role needs feature level " + FeatureRange.ENTITY_CONFIGS
                            + ", and the cluster is at level " + featureLevel,
                    "when every node runs the new release, run varve cluster upgrade");
        }
        if (!(isRole || isPrincipal(acl.principal()))
                || !HOST.matcher(acl.host()).matches()) {
            return bad(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "an ACL for principal \"" + acl.principal() + "\" and host \"" + acl.host() + "\" is not valid",
                    "use the principal User:NAME, User:* or Role:NAME, and as the host * or one address in numeric form,"
                            + " not a host name or a range");
        }
        boolean isKnown = acl.resource() != Resource.RESOURCE_UNSPECIFIED
                && acl.resource() != Resource.UNRECOGNIZED
                && acl.operation() != Operation.OPERATION_UNSPECIFIED
                && acl.operation() != Operation.UNRECOGNIZED;
        if (!isKnown || acl.name().isEmpty() || acl.name().length() > MAX_NAME_LENGTH) {
            return bad(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "the ACL for \"" + acl.name() + "\" lacks a resource type, an operation or a valid resource name",
                    "give all three, with a name of 1 to " + MAX_NAME_LENGTH + " characters");
        }
        if (acl.isForMqtt()) {
            return AclProblems.ofMqttFilter(acl.name(), acl.isPrefix())
                    .flatMap(cause -> bad(
                            ErrorReason.ERROR_REASON_INVALID_REQUEST,
                            "the ACL for the MQTT topic filter " + AclWords.shell(acl.name()) + " can never match: "
                                    + cause,
                            "use a filter such as 'dev/%u/#'"));
        }
        if (acl.isPrefix() && acl.name().equals(AclEntry.ANY)) {
            return bad(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "a prefixed ACL with the prefix * matches nothing",
                    "use the literal name * to match every resource");
        }
        return Optional.empty();
    }

    private static Optional<MetadataError> bad(ErrorReason reason, String message, String hint) {
        return Optional.of(MetadataError.of(reason, message, hint));
    }

    private static CommandResult unknownUser(String name) {
        return refused(
                ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND,
                "user " + name + " does not exist",
                "list the users with varve user list");
    }

    private static CommandResult onlyForSuperUsers(String principal, String what) {
        return refused(
                ErrorReason.ERROR_REASON_CLUSTER_AUTHORIZATION_FAILED,
                principal + " may not " + what + ": only super users may",
                "authenticate as a super user or, if you can read a node's storage directory, add --owner DIRECTORY");
    }

    private static CommandResult tooMany(String what, int limit, String hint) {
        return refused(
                ErrorReason.ERROR_REASON_POLICY_VIOLATION, "there would be more than " + limit + " " + what, hint);
    }

    private static CommandResult refused(ErrorReason reason, String message, String hint) {
        return new Rejected(MetadataError.of(reason, message, hint));
    }
}
