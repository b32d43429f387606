// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.acl;

import com.google.common.collect.Lists;
import io.varve.broker.Broker;
import io.varve.broker.admin.SecurityProtos;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.SecurityCommands;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.SourceAcl;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.source.KafkaSource;
import io.varve.proto.v1.CopyMirrorAclsResponse;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Reports the source's ACLs and users that this cluster lacks, and adds those ACLs on request (X19). It never removes one. <i>Thread-safe.</i> */
public final class AclCopy {
    /** This many of the longest ACLs fit into one metadata command. */
    private static final int ACLS_PER_COMMAND = 500;

    private final Broker broker;

    public AclCopy(Broker broker) {
        this.broker = broker;
    }

    /**
     * Call this on the thread of {@code source}, after authorizing the caller. It does not block. The future fails with a {@link BrokerException} if the
     * source's ACLs cannot be read or a change is refused; the call can then be repeated.
     */
    public CompletableFuture<CopyMirrorAclsResponse> run(Caller caller, KafkaSource source, boolean apply) {
        return source.acls()
                .thenCompose(acls -> source.scramUsers().thenCompose(users -> run(caller, acls, users, apply)));
    }

    CompletableFuture<CopyMirrorAclsResponse> run(
            Caller caller, Answer<List<SourceAcl>> acls, Answer<List<String>> users, boolean apply) {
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
        if (!apply || missing.isEmpty() || response.getProblemsCount() > 0) {
            return CompletableFuture.completedFuture(response.build());
        }
        return add(caller, missing).thenApply(done -> response.setApplied(true).build());
    }

    /** The commands are applied in order, because the DENY ACLs come first. */
    private CompletableFuture<?> add(Caller caller, List<AclEntry> acls) {
        var changes = broker.admin().security().aclChanges(caller);
        CompletableFuture<?> done = CompletableFuture.completedFuture(null);
        for (List<AclEntry> part : Lists.partition(acls, ACLS_PER_COMMAND)) {
            done = done.thenCompose(previous -> changes.submit(new ChangeRules(part, List.of())));
        }
        return done;
    }
}
