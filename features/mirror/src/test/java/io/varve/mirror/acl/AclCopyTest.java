// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.acl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.security.Caller;
import io.varve.metadata.Controller;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataRecord.PromotedTopicRecord;
import io.varve.metadata.image.MetadataRecord.RuleRecord;
import io.varve.metadata.image.MetadataRecord.UserRecord;
import io.varve.metadata.image.MirrorLink;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.SourceAcl;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.proto.v1.CopyMirrorAclsRequest;
import io.varve.proto.v1.CopyMirrorAclsResponse;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** X19, through the real metadata machine. */
class AclCopyTest {
    private static final SourceAcl READ =
            new SourceAcl("User:ann", "10.0.0.1", "TOPIC", "pay.", "PREFIXED", "READ", true);

    @AutoClose
    private final TestBroker node = new TestBroker();

    private final Controller controller = new Controller(
            command -> CompletableFuture.completedFuture(node.image.apply(command)), node.image, UUID::randomUUID);
    private final AclCopy copy = new AclCopy(node.broker, controller);

    AclCopyTest() {
        controller
                .mirror(new MirrorCommand.SetLink("old", 0, "source", LinkSpec.of("*")))
                .join();
    }

    private static CopyMirrorAclsRequest request(boolean apply) {
        return CopyMirrorAclsRequest.newBuilder().setName("old").setApply(apply).build();
    }

    private CopyMirrorAclsResponse prune(Answer<List<SourceAcl>> acls) {
        return copy.run(
                        Caller.cluster(),
                        acls,
                        Answer.of(List.of()),
                        request(true).toBuilder().setPrune(true).build())
                .join();
    }

    @Test
    void shouldReportRevokedAclsAndRemoveOnlyTheCopiedOnesOnRequest() {
        var own = new AclEntry("User:own", "*", Resource.RESOURCE_TOPIC, "t", false, Operation.OPERATION_READ, true);
        node.image.plus(new RuleRecord(own));
        run(true, READ, topic("User:a", "READ", false));
        assertThat(run(true).getRevokedList())
                .as("ALLOWs come first")
                .map(acl -> acl.getPrincipal())
                .containsExactly("User:ann", "User:a");
        var found = Findings.perReason();
        AclDifference.report(node.image.get(), node.image.get().link("old").orElseThrow(), List.of(READ), found);
        assertThat(found.toList()).map(MirrorFinding::getReason).containsExactly("ONLY_HERE", "REMOVED_ON_SOURCE");
        prune(Answer.failed(Reason.ACLS_DISABLED, ""));
        assertThat(stored()).hasSize(3);
        assertThat(prune(Answer.of(List.of())).getOnlyHereCount()).isEqualTo(1);
        assertThat(stored()).containsExactly(own);
    }

    @Test
    void shouldRemoveNothingAfterAPromotion() {
        run(true, READ);
        node.image.plus(
                new PromotedTopicRecord("old", "t", new MirrorLink.Promotion(new UUID(1, 1), List.of(), true, 1)));
        assertThatThrownBy(() -> prune(Answer.of(List.of()))).hasMessageContaining("no longer removes");
    }

    @Test
    void shouldAddWhatIsMissingOnlyOnRequest() {
        assertThat(run(false, READ, READ).getMissingList()).hasSize(1);
        assertThat(stored()).isEmpty();

        assertThat(run(true, READ).getApplied()).isTrue();
        assertThat(stored())
                .containsExactly(new AclEntry(
                        "User:ann", "10.0.0.1", Resource.RESOURCE_TOPIC, "pay.", true, Operation.OPERATION_READ, true));

        CopyMirrorAclsResponse again = run(true, READ);
        assertThat(again.getPresent()).isEqualTo(1);
        assertThat(again.getApplied()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "Group:ops, *, TOPIC, LITERAL, READ",
        "User:bob, 10.0.0.0/8, TOPIC, LITERAL, READ",
        "User:bob, *, UNKNOWN, LITERAL, READ",
        "User:bob, *, TOPIC, UNKNOWN, READ",
        "User:bob, *, TOPIC, LITERAL, UNKNOWN"
    })
    void shouldAddNothingBesideADenyThatCannotBeExpressedButSkipSuchAnAllow(
            String principal, String host, String type, String pattern, String operation) {
        CopyMirrorAclsResponse denied =
                run(true, READ, new SourceAcl(principal, host, type, "t", pattern, operation, false));
        assertThat(denied.getProblemsList()).map(MirrorFinding::getReason).containsExactly("DENY_NOT_SUPPORTED");
        assertThat(stored()).isEmpty();

        CopyMirrorAclsResponse allowed =
                run(true, READ, new SourceAcl(principal, host, type, "t", pattern, operation, true));
        assertThat(allowed.getSkippedList()).map(MirrorFinding::getReason).containsExactly("ALLOW_NOT_SUPPORTED");
        assertThat(stored()).hasSize(1);
    }

    @Test
    void shouldAddNothingBesideADenyForARoleWithoutMembers() {
        assertThat(run(true, READ, topic("Role:guests", "READ", false))
                        .getProblems(0)
                        .getMessage())
                .contains("no members");
        assertThat(stored()).isEmpty();
    }

    @Test
    void shouldLeaveOutTheFenceAndAclsForAbsentFeatures() {
        var tokens = new SourceAcl("User:bob", "*", "DELEGATION_TOKEN", "*", "LITERAL", "DESCRIBE", false);

        CopyMirrorAclsResponse response =
                run(true, topic("User:*", "WRITE", false), tokens, topic("User:bob", "WRITE", false));

        assertThat(response.getSkippedList())
                .map(MirrorFinding::getReason)
                .containsExactly("FENCING_ACL", "FEATURE_ABSENT");
        assertThat(stored()).map(AclEntry::principal).containsExactly("User:bob");
    }

    @Test
    void shouldHaveAddedEveryDenyIfTheCopyIsInterrupted() {
        var acls = new ArrayList<SourceAcl>();
        IntStream.range(0, 600).forEach(i -> acls.add(topic("User:a" + i, "READ", true)));
        acls.add(topic("User:z", "READ", false));
        node.quorumLostAfter = node.commands.size() + 1;

        assertThatThrownBy(() -> run(true, acls.toArray(SourceAcl[]::new))).hasMessageContaining("quorum");
        assertThat(stored()).hasSize(500).anyMatch(acl -> !acl.allows());

        node.quorumLostAfter = Integer.MAX_VALUE;
        assertThat(run(true, acls.toArray(SourceAcl[]::new)).getMissingCount()).isEqualTo(101);
        assertThat(stored()).hasSize(601);
    }

    @Test
    void shouldListTheUsersThatNeedAPassword() {
        node.image.plus(new UserRecord(new UserImage("known", false, List.of(), 1)));
        var acls = List.of("ann", "known", "*", "ANONYMOUS", "CN=device").stream()
                .map(name -> topic("User:" + name, "READ", true))
                .toList();

        var response =
                copy.run(Caller.cluster(), Answer.of(acls), Answer.of(List.of("admin", "known")), request(false));

        assertThat(response.join().getMissingUsersList()).containsExactly("admin", "ann");
    }

    @Test
    void shouldFailIfTheAclsCannotBeReadButNotIfTheSourceHasNone() {
        Answer<List<String>> users = Answer.failed(Reason.UNSUPPORTED, "too old");

        assertThatThrownBy(copy.run(
                        Caller.cluster(),
                        Answer.failed(Reason.NOT_AUTHORIZED, "it lacks DESCRIBE"),
                        users,
                        request(true))::join)
                .hasMessageContaining("cannot read the source's ACLs: it lacks DESCRIBE");
        assertThat(copy.run(Caller.cluster(), Answer.failed(Reason.ACLS_DISABLED, ""), users, request(true))
                        .join()
                        .getSkippedList())
                .map(MirrorFinding::getReason)
                .containsExactly("ACLS_DISABLED", "USERS_UNKNOWN");
    }

    private CopyMirrorAclsResponse run(boolean apply, SourceAcl... acls) {
        return copy.run(Caller.cluster(), Answer.of(List.of(acls)), Answer.of(List.of()), request(apply))
                .join();
    }

    private static SourceAcl topic(String principal, String operation, boolean allows) {
        return new SourceAcl(principal, "*", "TOPIC", "*", "LITERAL", operation, allows);
    }

    private Collection<AclEntry> stored() {
        return node.image.get().security().rules();
    }
}
