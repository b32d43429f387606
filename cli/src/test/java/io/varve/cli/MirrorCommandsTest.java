// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.varve.client.AdminMirrors;
import io.varve.client.MirrorLink;
import io.varve.client.VarveClient;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AlterMirrorRequest;
import io.varve.proto.v1.AlterMirrorResponse;
import io.varve.proto.v1.CopyMirrorAclsResponse;
import io.varve.proto.v1.CreateMirrorRequest;
import io.varve.proto.v1.CreateMirrorResponse;
import io.varve.proto.v1.DemoteTopicsRequest;
import io.varve.proto.v1.DemoteTopicsResponse;
import io.varve.proto.v1.DescribeMirrorsResponse;
import io.varve.proto.v1.DescribeTopicsResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListTopicsResponse;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.MirrorSettings;
import io.varve.proto.v1.MirrorTopicDescription;
import io.varve.proto.v1.MirrorTopicState;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.PromoteMirrorResponse;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.TopicMode;
import io.varve.proto.v1.VerifyMirrorRequest;
import io.varve.proto.v1.VerifyMirrorResponse;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code varve mirror} and the client's mirror operations against prepared responses. */
@Timeout(60)
class MirrorCommandsTest {
    private final ScriptedNode node;

    MirrorCommandsTest() throws IOException {
        node = new ScriptedNode();
    }

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void shouldCreateALinkAndShowTheProgressOfItsFirstCopy() {
        var copying = link();
        topic(copying, "orders", MirrorTopicState.MIRROR_TOPIC_STATE_COPYING)
                .setCopied(1_000)
                .setLag(3_000)
                .setRecordsPerSecond(25)
                .setBytesPerSecond(25_600);
        var done = link();
        topic(done, "orders", MirrorTopicState.MIRROR_TOPIC_STATE_FOLLOWING);
        node.respond(CreateMirrorResponse.newBuilder().setCreated(true), described(copying), described(done));

        CommandRun run = varve(
                "mirror",
                "create",
                "old",
                "--topics",
                "orders, pay*",
                "--source",
                "kafka:9092",
                "--throttle",
                "1MiB/s",
                "-c",
                "retention.ms=-1");

        assertThat(((CreateMirrorRequest) node.requests.get(0)).getSettings())
                .isEqualTo(MirrorSettings.newBuilder()
                        .addBootstrap("kafka:9092")
                        .addTopics("orders")
                        .addTopics("pay*")
                        .addGroups("*")
                        .putConfigs("retention.ms", "-1")
                        .setThrottleBytesPerSecond(1 << 20)
                        .build());
        assertThat(run.err()).contains("copying 1 of 1 topic: 25%, 25.0KiB/s, about 2m left");
        assertThat(run.out()).containsSubsequence("created link old", "orders", "following");
        assertThat(run.exitCode()).isZero();
    }

    @Test
    void shouldFollowAClusterAndWaitForItsState() {
        var waiting = link();
        waiting.getStateBuilder().setAgeMs(-1);
        var done = link();
        done.getStateBuilder().setAgeMs(2_000);
        node.respond(CreateMirrorResponse.newBuilder().setCreated(true), described(waiting), described(done));

        assertThat(varve("mirror", "create", "old", "--cluster", "--no-prune").out())
                .contains("CLUSTER STATE 2s ago");
        assertThat(((CreateMirrorRequest) node.requests.get(0)).getSettings())
                .isEqualTo(MirrorSettings.newBuilder()
                        .addTopics("*")
                        .addGroups("*")
                        .setCluster(true)
                        .setPrune(false)
                        .build());
    }

    @Test
    void shouldExitWith10AndNotWaitWhenTheCheckOfCreateFindsAProblem() {
        node.respond(refusedByCheck());

        CommandRun run = varve("mirror", "create", "old", "--topics", "*");

        assertThat(run.out()).isEqualTo("""
                problem: TOPIC_EXISTS: topic orders exists here
                  next: exclude it
                link old was not created
                """);
        assertThat(run.exitCode()).isEqualTo(10);
    }

    @Test
    void shouldShowAStatusWithItsProblemsAndEscapeTheSourcesText() {
        var link = link().setCheckpointAgeMs(2_000).setGroups(1);
        topic(link, "orders", MirrorTopicState.MIRROR_TOPIC_STATE_FOLLOWING)
                .setLag(1_200)
                .setCheckpointAgeMs(2_000);
        topic(link, "prices", MirrorTopicState.MIRROR_TOPIC_STATE_PAUSED)
                .setLag(-1)
                .setPauseReason("STALE");
        link.addSkippedBuilder().setReason("LOCAL_MEMBERS").setMessage("group \u001b[2J\nx has members");
        link.addProblemsBuilder().setReason("MIRROR_PAUSED").setMessage("prices is paused");
        node.respond(described(link));

        CommandRun run = varve("mirror", "status");

        assertThat(run.out()).isEqualTo("""
                LINK old   SOURCE old.properties   CLUSTER abc
                TOPICS *   GROUPS *
                CHECKPOINT 2s ago, with 1 group

                TOPIC   STATE           PARTITIONS    LAG  RATE  DONE  TIME LEFT  CHECKPOINT
                orders  following                1  1,200     -     -          -  2s ago
                prices  paused (STALE)           1      -     -     -          -  none
                skipped: LOCAL_MEMBERS: group \\u001b[2J\\nx has members
                problem: MIRROR_PAUSED: prices is paused
                """);
        assertThat(run.exitCode()).isEqualTo(10);
    }

    @Test
    void shouldContinueAVerificationAtItsCursorAfterALostResponse() throws IOException {
        ByteString cursor = ByteString.copyFromUtf8("next");
        var first = VerifyMirrorResponse.newBuilder()
                .setRecords(5)
                .setPartitions(2)
                .setPartitionsDone(1)
                .setCursor(cursor);
        first.addDifferencesBuilder().setReason("RECORD_DIFFERS");
        node.respond(
                first,
                ErrorReasons.error(ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT, "slow").toBuilder()
                        .setOutcome(Outcome.OUTCOME_INDETERMINATE),
                VerifyMirrorResponse.newBuilder().setRecords(7).setPartitions(2).setPartitionsDone(2));

        CommandRun run = varve("mirror", "verify", "old", "--full", "-o", "json");

        JsonNode total = new ObjectMapper().readTree(run.out());
        assertThat(total.get("records").asLong()).isEqualTo(12);
        assertThat(total.get("differences")).hasSize(1);
        assertThat(node.requests)
                .extracting(request -> ((VerifyMirrorRequest) request).getCursor())
                .containsExactly(ByteString.EMPTY, cursor, cursor);
        assertThat(run.err()).isEmpty();
        assertThat(run.exitCode()).isEqualTo(10);
    }

    @Test
    void shouldAskForAPageThreeTimesAtMostAndOnlyOnceIfThatCannotHelp() {
        var lost = ErrorReasons.error(ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT, "slow").toBuilder()
                .setOutcome(Outcome.OUTCOME_INDETERMINATE);
        var page = VerifyMirrorResponse.newBuilder().setCursor(ByteString.copyFromUtf8("next"));
        node.respond(lost, lost, page, lost, lost, lost);
        assertThat(varve("mirror", "verify", "old").err()).contains("REQUEST_TIMED_OUT");
        assertThat(node.requests).hasSize(6);

        node.respond(ErrorReasons.error(ErrorReason.ERROR_REASON_SOURCE_UNAVAILABLE, "no permission").toBuilder());
        assertThat(varve("mirror", "verify", "old").err()).contains("no permission");
        assertThat(node.requests).hasSize(7);
    }

    @Test
    void shouldListWhatAForcedPromotionMayLoseAndPromoteOnlyWhenConfirmed() {
        var preview = PromoteMirrorResponse.newBuilder();
        preview.addTopicsBuilder()
                .setName("orders")
                .setLag(40)
                .setCheckpointAgeMs(9_000)
                .addPartitionsBuilder()
                .setEndOffset(960);
        preview.addWarningsBuilder().setMessage("billing has no checkpoint");
        node.respond(
                preview,
                preview,
                preview.clone().addWarnings(MirrorFinding.newBuilder().setMessage("node 2 is silent")));

        CommandRun unconfirmed = varve("mirror", "promote", "old", "--force");
        CommandRun confirmed = varve("mirror", "promote", "old", "--force", "-y");

        assertThat(unconfirmed.exitCode()).isEqualTo(2);
        assertThat(unconfirmed.out()).containsSubsequence("orders", "40  9s ago", "are lost");
        assertThat(confirmed.out())
                .containsSubsequence("are lost", "orders:0", "960", "node 2 is silent", "promoted 1 topic (orders)")
                .containsOnlyOnce("billing has no checkpoint");
        assertThat(node.requests)
                .extracting(request -> ((PromoteMirrorRequest) request).getPreview())
                .containsExactly(true, true, false);
    }

    @Test
    void shouldExitWith4AndNameTheBlockerOfAPlannedPromotion() {
        node.respond(
                ErrorReasons.error(ErrorReason.ERROR_REASON_PROMOTION_BLOCKED, "group \u001b[2J has members")
                        .toBuilder());

        CommandRun run = varve("mirror", "promote", "old");

        assertThat(run.err()).contains("error: PROMOTION_BLOCKED: group \\u001b[2J has members\n");
        assertThat(run.exitCode()).isEqualTo(4);
    }

    @Test
    void shouldAlterOnlyTheSettingsThatAreNamed() {
        var link = link();
        link.getSettingsBuilder()
                .addExcludedTopics("tmp")
                .setThrottleBytesPerSecond(9)
                .putConfigs("a", "1")
                .putConfigs("b", "2");
        var merged = AlterMirrorResponse.newBuilder();
        merged.getSettingsBuilder().addTopics("added-meanwhile");
        var overtaken =
                ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION, "the link has changed").toBuilder()
                        .setOutcome(Outcome.OUTCOME_NOT_APPLIED);
        node.respond(described(link), overtaken, merged);

        CommandRun run = varve("mirror", "alter", "old", "--throttle", "none", "--unset-config", "a", "--no-groups");

        assertThat(run.out()).contains("now has", "added-meanwhile");
        assertThat(((AlterMirrorRequest) node.requests.get(2)).getBase()).isEqualTo(link.getSettings());

        assertThat(((AlterMirrorRequest) node.requests.get(1)).getSettings())
                .isEqualTo(MirrorSettings.newBuilder()
                        .addTopics("*")
                        .addExcludedTopics("tmp")
                        .putConfigs("b", "2")
                        .build());
    }

    @Test
    void shouldShortenTheRetentionOfMirrorsOnlyWhenConfirmed() {
        var link = MirrorDescription.newBuilder().setName("old");
        link.addTopicsBuilder().setName("orders");
        var topics = DescribeTopicsResponse.newBuilder();
        topics.addTopicsBuilder()
                .setName("orders")
                .addPartitionsBuilder()
                .setStatus("ok")
                .setHighWatermark(10)
                .setSizeBytes(10_240);
        node.respond(described(link), topics);

        CommandRun run = varve("mirror", "alter", "old", "-c", "retention.bytes=1KiB");

        assertThat(run.err()).contains("about 9 of the 10 records of topic orders", "add -y");
        assertThat(node.requests).noneMatch(AlterMirrorRequest.class::isInstance);
    }

    @Test
    void shouldDemoteOnlyWhenConfirmed() {
        node.respond(DemoteTopicsResponse.newBuilder().addTopics("orders"));

        CommandRun run = varve("mirror", "demote", "--topics", "*");

        assertThat(run.err()).contains("This makes 1 topic (orders) read-only", "add -y");
        assertThat(node.requests)
                .extracting(request -> ((DemoteTopicsRequest) request).getPreview())
                .containsExactly(true);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "delete|old",
                "resume|old|--accept-loss",
                "promote|old|--accept-loss",
                "promote|old|--dry-run",
                "promote|old|--group|g|--topics|t",
                "promote|old|--force|-y|--topics|",
                "promote|old|--force|-y|--topics|,",
                "promote|old|--force|-y|--group|",
                "pause| ",
                "create|old"
            })
    void shouldSendNothingForAnUnconfirmedOrAmbiguousCommand(String line) {
        assertThat(varve(("mirror|" + line).split("\\|", -1)).exitCode()).isEqualTo(2);
        assertThat(node.requests).isEmpty();
    }

    @Test
    void shouldListMissingAclsAndUsersAsCommandsTakeThem() {
        var response = CopyMirrorAclsResponse.newBuilder().setPresent(2).addMissingUsers("billing");
        response.addMissingBuilder()
                .setAllows(true)
                .setPrincipal("User:billing")
                .setHost("*")
                .setOperation(Operation.OPERATION_READ)
                .setResource(Resource.RESOURCE_TOPIC)
                .setName("orders");
        node.respond(response);

        assertThat(varve("mirror", "acls", "old").out()).isEqualTo("""
                + allow billing read topic:orders
                missing user: varve user create billing
                1 ACL missing, 2 present already; add them with varve mirror acls old --apply
                """);
    }

    @Test
    void shouldShowTheModeOfTopicsOnlyIfOneIsNotWritable() {
        var listed = ListTopicsResponse.newBuilder();
        listed.addTopicsBuilder().setName("own").setMode(TopicMode.TOPIC_MODE_WRITABLE);
        node.respond(listed);
        listed.addTopicsBuilder()
                .setName("orders")
                .setMode(TopicMode.TOPIC_MODE_MIRROR)
                .setLink("old");
        var described = DescribeTopicsResponse.newBuilder();
        described.addTopicsBuilder().setName("orders").setMode(TopicMode.TOPIC_MODE_READ_ONLY);
        node.respond(listed, described);

        assertThat(varve("topic", "list").out()).startsWith("TOPIC  PARTITIONS  REPLICAS  DURABILITY\n");
        assertThat(varve("topic", "list").out())
                .containsSubsequence("MODE", "own", "writable", "orders", "mirror of link old");
        assertThat(varve("topic", "describe", "orders").out()).contains("\nMODE read-only\n");
    }

    @Test
    void shouldGiveJavaCallersTheStateOfALinkAndFailACreationThatTheCheckRefuses() {
        var link = link();
        topic(link, "orders", MirrorTopicState.MIRROR_TOPIC_STATE_PAUSED)
                .setLag(-1)
                .setPauseReason("STALE")
                .addPartitionsBuilder()
                .setEndOffset(7);
        node.respond(described(link), refusedByCheck());

        try (VarveClient client =
                VarveClient.builder().bootstrap(node.address()).build()) {
            AdminMirrors mirrors = client.admin().mirrors();
            MirrorLink found = mirrors.describe("old").join();

            assertThat(found.settings()).isEqualTo(io.varve.client.MirrorSettings.ofTopics("*"));
            assertThat(found.topics())
                    .containsExactly(new MirrorLink.Topic(
                            "orders",
                            MirrorLink.TopicState.PAUSED,
                            Optional.of("STALE"),
                            OptionalLong.empty(),
                            Optional.empty(),
                            Map.of(0, 7L)));
            assertThatThrownBy(() -> mirrors.create("old", found.settings()).join())
                    .hasMessageContaining("topic orders exists here");
        }
    }

    private CommandRun varve(String... args) {
        return CommandRun.with(Map.of("VARVE_BOOTSTRAP", node.address()), args);
    }

    private static CreateMirrorResponse.Builder refusedByCheck() {
        var response = CreateMirrorResponse.newBuilder();
        response.getCheckBuilder()
                .addProblemsBuilder()
                .setReason("TOPIC_EXISTS")
                .setMessage("topic orders exists here")
                .setNextStep("exclude it");
        return response;
    }

    private static MirrorDescription.Builder link() {
        return MirrorDescription.newBuilder()
                .setName("old")
                .setSourceClusterId("abc")
                .setSynced(true)
                .setCheckpointAgeMs(-1)
                .setSettings(MirrorSettings.newBuilder().addTopics("*").addGroups("*"));
    }

    private static MirrorTopicDescription.Builder topic(
            MirrorDescription.Builder link, String name, MirrorTopicState state) {
        return link.addTopicsBuilder()
                .setName(name)
                .setState(state)
                .setPartitionCount(1)
                .setCheckpointAgeMs(-1);
    }

    private static DescribeMirrorsResponse.Builder described(MirrorDescription.Builder link) {
        return DescribeMirrorsResponse.newBuilder().addLinks(link);
    }
}
