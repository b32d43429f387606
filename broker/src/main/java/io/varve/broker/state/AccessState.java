// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

import com.google.common.collect.Lists;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.AuditLog;
import io.varve.metadata.Controller;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.SecretBytes;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.command.CommandBody.DeleteUser;
import io.varve.metadata.command.CommandBody.RevokeCertificate;
import io.varve.metadata.command.CommandBody.SetUser;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MetadataRecord.AccessModeRecord;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.metadata.image.MetadataRecord.RevocationRecord;
import io.varve.metadata.image.MetadataRecord.RuleRecord;
import io.varve.metadata.image.MetadataRecord.UserRecord;
import io.varve.metadata.image.MirrorLink;
import io.varve.proto.AclWords;
import io.varve.proto.v1.DescribeCertificatesResponse;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Users, members of roles, ACLs and revoked certificates (C4, C5). <i>Thread-safe.</i> */
public final class AccessState extends MetadataKind {
    public static final String NAME = "access";

    /** Precedes the serial number in the key of a revocation. */
    public static final String REVOKED = "revoked certificate ";

    /** A command with this many of the longest ACLs or members fits in a Raft entry. */
    private static final int PER_COMMAND = 250;

    /** The CLUSTER entity that has, for each super user whom a link has created, the index at which that link was created. */
    private static final String COPIED_SUPER_USERS = "copied-super-users";

    /** The mode is only compared, and the cluster's secret stays in it. */
    private static final AccessModeRecord ENFORCED = new AccessModeRecord(AccessMode.ENFORCE, SecretBytes.NONE);

    private final Supplier<CompletableFuture<DescribeCertificatesResponse>> certificates;

    public AccessState(
            Supplier<MetadataImage> image,
            Controller controller,
            AuditLog audit,
            Executor calls,
            Supplier<CompletableFuture<DescribeCertificatesResponse>> certificates) {
        super(image, controller, audit, calls);
        this.certificates = certificates;
    }

    /** Returns the key of an ACL's entry. It is stored, so it never changes. */
    public static String key(AclEntry acl) {
        return String.join(
                " ",
                "acl",
                acl.allows() ? "allow" : "deny",
                word(acl.principal()),
                AclWords.of(acl.operation()),
                AclWords.of(acl.resource()) + (acl.isPrefix() ? "-prefix:" : ":") + word(acl.name()),
                "from",
                word(acl.host()));
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public Stage stage() {
        return Stage.BEFORE_TOPICS;
    }

    @Override
    public boolean isSealed() {
        return true;
    }

    @Override
    Stream<MetadataRecord> records(MetadataImage now) {
        SecurityImage security = now.security();
        return Stream.<Stream<? extends MetadataRecord>>of(
                        Stream.of(new AccessModeRecord(security.mode(), SecretBytes.NONE)),
                        security.revoked().stream().map(RevocationRecord::new),
                        security.rules().stream().map(RuleRecord::new),
                        eachConfig(now, EntityType.ROLE),
                        security.users().values().stream()
                                .map(user -> new UserRecord(
                                        new UserImage(user.name(), user.isSuper(), user.verifiers(), 0))))
                .flatMap(records -> records);
    }

    @Override
    @Nullable
    String keyOf(MetadataRecord record) {
        if (record instanceof RuleRecord acl) {
            return key(acl.rule());
        } else if (record instanceof UserRecord user) {
            return "user " + word(user.user().name());
        } else if (record instanceof RevocationRecord revoked) {
            return REVOKED + revoked.serial();
        } else if (record instanceof EntityConfigRecord role
                && role.type() == EntityType.ROLE
                && role.configs().size() == 1) {
            return "role " + word(role.name()) + " member "
                    + word(role.configs().firstKey());
        }
        return record.equals(ENFORCED) ? "enforcement of ACLs" : null;
    }

    @Override
    CompletableFuture<Void> apply(Change change) {
        Set<String> denied = Stream.concat(
                        change.image().security().rules().stream(),
                        change.all(RuleRecord.class).map(RuleRecord::rule))
                .filter(acl -> !acl.allows())
                .map(AclEntry::principal)
                .collect(Collectors.toSet());
        Predicate<EntityConfigRecord> restricts = role -> denied.contains(AclWords.ROLE + role.name());
        List<Step> grants = new ArrayList<>(acls(change, true));
        grants.addAll(members(change, restricts.negate()));
        change.all(UserRecord.class)
                .filter(user -> !isProtected(change, user))
                .forEach(user -> grants.add(new Step(List.of(user), () -> write(change, user.user()))));
        List<Step> denials = new ArrayList<>(acls(change, false));
        change.all(RevocationRecord.class)
                .filter(revoked -> !change.removes())
                .forEach(revoked -> denials.add(new Step(List.of(revoked), () -> revoke(revoked.serial()))));
        return submit(change, change.removes() ? grants : denials) // C4
                .thenCompose(done -> unlessIncomplete(change, members(change, restricts)))
                .thenCompose(done -> unlessIncomplete(change, change.removes() ? denials : grants))
                .thenRun(() -> reportKept(change));
    }

    /** C5: a revocation is permanent, and two CAs can issue the same serial number. */
    private CompletableFuture<Void> revoke(String serial) {
        return certificates.get().thenCompose(used -> {
            for (var node : used.getNodesList()) {
                if (node.getSerial().equals(serial)) {
                    throw new BrokerException(
                            ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                            "it would lock out node " + node.getNodeId() + "; give that node a new certificate");
                }
            }
            return controller.change(new RevokeCertificate(serial));
        });
    }

    /** An entry that was refused, or that only a later release understands, may be what restricts the others. */
    private CompletableFuture<Void> unlessIncomplete(Change change, List<Step> steps) {
        if (change.omitted().isEmpty()) {
            return submit(change, steps);
        }
        String why = "it could grant too much while "
                + Collections.min(change.omitted().keySet()) + " is left out";
        steps.forEach(step -> step.records().forEach(record -> omit(change, record, Omission.refused(why))));
        return CompletableFuture.completedFuture(null);
    }

    private void reportKept(Change change) {
        for (MetadataRecord record : change.records()) {
            if (record instanceof UserRecord user && isProtected(change, user)) {
                omit(change, record, Omission.KEPT_SUPER_USER);
            } else if (change.removes() && (record instanceof RevocationRecord || record.equals(ENFORCED))) {
                omit(change, record, Omission.refused("a copy never undoes it"));
            } else if (record.equals(ENFORCED)) {
                omit(change, record, Omission.NOT_ENFORCED);
            }
        }
    }

    private List<Step> acls(Change change, boolean allows) {
        return Lists.partition(
                        change.all(RuleRecord.class)
                                .filter(acl -> acl.rule().allows() == allows)
                                .toList(),
                        PER_COMMAND)
                .stream()
                .map(records -> {
                    List<AclEntry> acls = records.stream().map(RuleRecord::rule).toList();
                    return new Step(
                            records,
                            () -> controller.change(
                                    change.removes()
                                            ? new ChangeRules(List.of(), acls)
                                            : new ChangeRules(acls, List.of())));
                })
                .toList();
    }

    private List<Step> members(Change change, Predicate<EntityConfigRecord> selected) {
        return change
                .all(EntityConfigRecord.class)
                .filter(selected)
                .collect(Collectors.groupingBy(EntityConfigRecord::name))
                .values()
                .stream()
                .flatMap(role -> Lists.partition(role, PER_COMMAND).stream())
                .map(some -> alter(change, some))
                .toList();
    }

    /** C5: the super user who began an import existed before it. */
    private static boolean isProtected(Change change, UserRecord record) {
        String name = record.user().name();
        String creator = change.image()
                .entityConfigs()
                .of(EntityType.CLUSTER, COPIED_SUPER_USERS)
                .get(name);
        return isSuper(change, name)
                && change.image().links().values().stream()
                        .filter(link -> change.removes() || link.name().equals(change.link()))
                        .noneMatch(link -> Long.toString(link.createdIndex()).equals(creator));
    }

    private static boolean isSuper(Change change, String name) {
        return change.image().security().isSuper(ClientPrincipal.USER + name);
    }

    private CompletableFuture<Void> write(Change change, UserImage user) {
        CommandBody.OfSecurity command = change.removes()
                ? new DeleteUser(user.name(), true)
                : new SetUser(
                        user.name(),
                        Optional.of(user.isSuper()),
                        user.verifiers(),
                        Set.of(ScramMechanism.values()),
                        false,
                        false);
        if (user.isSuper() && !change.removes()) {
            return setCreator(user, change.image().link(change.link())).thenCompose(done -> controller.change(command));
        }
        CompletableFuture<Void> written = controller.change(command);
        return isSuper(change, user.name()) ? written.thenCompose(done -> setCreator(user, Optional.empty())) : written;
    }

    private CompletableFuture<Void> setCreator(UserImage user, Optional<MirrorLink> link) {
        return controller.alterEntityConfigs(new AlterEntityConfigs(
                EntityType.CLUSTER,
                COPIED_SUPER_USERS,
                false,
                new TreeMap<>(Map.of(user.name(), link.map(creator -> Long.toString(creator.createdIndex()))))));
    }
}
