// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.acl;

import com.google.common.collect.Lists;
import io.varve.broker.Broker;
import io.varve.broker.admin.SecurityProtos;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.metadata.Controller;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.CopiedRecord;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.machine.LinkCommands;
import io.varve.metadata.machine.SecurityCommands;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.SourceAcl;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.source.KafkaSource;
import io.varve.proto.v1.CopyMirrorAclsRequest;
import io.varve.proto.v1.CopyMirrorAclsResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports the source's ACLs and users that this cluster lacks, and the reverse. On request, it adds and removes ACLs (X19, X27). <i>Thread-safe.</i> */
public record AclCopy(Broker broker, Controller controller) {
    /** This many of the longest ACLs fit into one metadata command. */
    private static final int ACLS_PER_COMMAND = 500;

    /**
     * Call this on the thread of {@code source}, after authorizing the caller. It does not block. The future fails with a {@link BrokerException} if the
     * source's ACLs cannot be read or a change is refused; the call can then be repeated.
     */
    public CompletableFuture<CopyMirrorAclsResponse> run(
            Caller caller, KafkaSource source, CopyMirrorAclsRequest request) {
        return source.acls()
                .thenCompose(acls -> source.scramUsers().thenCompose(users -> run(caller, acls, users, request)));
    }

    CompletableFuture<CopyMirrorAclsResponse> run(
            Caller caller, Answer<List<SourceAcl>> acls, Answer<List<String>> users, CopyMirrorAclsRequest request) {
        if (!acls.isOk() && !acls.failedAs(SourceFailure.Reason.ACLS_DISABLED)) {
            return CompletableFuture.failedFuture(new BrokerException(
                    ErrorReason.ERROR_REASON_SOURCE_UNAVAILABLE,
                    "cannot read the source's ACLs: " + acls.failure().message()));
        }
        MetadataImage image = broker.image().get();
        var difference = new AclDifference(image, acls.orElse(List.of()), users.orElse(List.of()));
        List<AclEntry> missing = List.copyOf(difference.missing);
        var response = CopyMirrorAclsResponse.newBuilder()
                .addAllMissing(missing.stream().map(SecurityProtos::rule).toList())
                .setPresent(difference.present)
                .addAllProblems(difference.problems)
                .addAllSkipped(difference.skipped)
                .addAllMissingUsers(difference.missingUsers);
        if (!acls.isOk()) {
            response.addSkipped(
                    Findings.of("ACLS_DISABLED", "", "the source has no authorizer, so it has no ACLs to copy", ""));
        }
        if (!users.isOk()) {
            String message = "only users that an ACL names are listed: "
                    + users.failure().message();
            response.addSkipped(Findings.of("USERS_UNKNOWN", "", message, ""));
        }
        int total = image.security().rules().size() + missing.size();
        if (total > SecurityCommands.MAX_ACLS) {
            String message = "the cluster would have " + total + " ACLs, and the limit is " + SecurityCommands.MAX_ACLS;
            response.addProblems(
                    Findings.of("TOO_MANY_ACLS", "", message, "cover several resources with one prefixed ACL"));
        }

        MirrorLink link =
                image.link(request.getName()).orElseThrow(() -> refusal(LinkCommands.unknown(request.getName())));
        Set<Long> stored = link.copied().of(AclDifference.KIND);
        // X27: a source without an authorizer has revoked nothing.
        Predicate<AclEntry> isRevoked = acl -> acls.isOk() && stored.contains(AclDifference.hash(acl));
        List<AclEntry> extra = difference.extra();
        List<AclEntry> revoked = extra.stream().filter(isRevoked).toList();
        revoked.stream().map(SecurityProtos::rule).forEach(response::addRevoked);
        extra.stream().filter(isRevoked.negate()).map(SecurityProtos::rule).forEach(response::addOnlyHere);
        if (!request.getApply() || response.getProblemsCount() > 0) {
            return CompletableFuture.completedFuture(response.build());
        }
        if (request.getPrune()) {
            requirePrunable(link);
        }
        List<AclEntry> removed = request.getPrune() ? revoked : List.of();
        return Futures.withBrokerErrors(change(caller, remember(image, link, difference), link, missing, removed))
                .thenApply(done -> response.setApplied(!missing.isEmpty())
                        .setPruned(!removed.isEmpty())
                        .build());
    }

    private static void requirePrunable(MirrorLink link) {

        if (!link.promotedTopics().isEmpty()) { // X28
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "link " + link.name() + " has promoted topics, so it no longer removes ACLs",
                    "omit --prune, and use varve acl remove");
        }
    }

    private CompletableFuture<?> remember(MetadataImage image, MirrorLink link, AclDifference difference) {
        CompletableFuture<?> done = CompletableFuture.completedFuture(null);

        Set<Long> copied = new TreeSet<>(link.copied().of(AclDifference.KIND));
        if (!link.spec().cluster()) {
            copied.retainAll(
                    image.security().rules().stream().map(AclDifference::hash).collect(Collectors.toSet()));
        }
        Stream.concat(
                        difference.missing.stream(),
                        difference.shared.stream().filter(acl -> link.spec().adopt()))
                .map(AclDifference::hash)
                .forEach(copied::add);
        for (CopiedRecord change : link.copied().changesTo(link.name(), AclDifference.KIND, copied)) {
            done = done.thenCompose(previous -> store(link, change));
        }
        return done;
    }

    private CompletableFuture<Void> store(MirrorLink link, CopiedRecord change) {
        return controller
                .mirror(new MirrorCommand.StoreCopied(change, link.version()))
                .thenAccept(result -> result.rejection().ifPresent(error -> {
                    throw refusal(error);
                }));
    }

    private static BrokerException refusal(MetadataError error) {
        return new BrokerException(BrokerException.errorOf(error, Outcome.OUTCOME_NOT_APPLIED));
    }

    /** The commands are applied in order, because DENY ACLs are added first and removed last. */
    private CompletableFuture<?> change(
            Caller caller, CompletableFuture<?> first, MirrorLink link, List<AclEntry> added, List<AclEntry> removed) {
        var changes = broker.admin().security().aclChanges(caller);
        CompletableFuture<?> done = first;
        for (List<AclEntry> part : Lists.partition(added, ACLS_PER_COMMAND)) {
            done = done.thenCompose(previous -> changes.submit(new ChangeRules(part, List.of())));
        }
        for (List<AclEntry> part : Lists.partition(removed, ACLS_PER_COMMAND)) {
            var forgotten = new CopiedRecord(
                    link.name(),
                    AclDifference.KIND,
                    List.of(),
                    part.stream().map(AclDifference::hash).toList(),
                    0);
            done = done.thenCompose(previous -> store(link, CopiedRecord.ofTime(link.name(), 0))) // X28
                    .thenCompose(confirmed -> changes.submit(new ChangeRules(List.of(), part)))
                    .thenCompose(gone -> store(link, forgotten));
        }
        return done;
    }
}
