// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.AdminBackups;
import io.varve.client.VarveClient;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.AlterTopicConfigsResponse;
import io.varve.proto.v1.ConfigServiceGrpc;
import io.varve.proto.v1.DeleteTopicsResponse;
import io.varve.proto.v1.DescribeRestoresResponse;
import io.varve.proto.v1.DescribeTopicConfigsResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListRemotePrefixesResponse;
import io.varve.proto.v1.ListTopicsResponse;
import io.varve.proto.v1.PurgeRemotePrefixRequest;
import io.varve.proto.v1.PurgeRemotePrefixResponse;
import io.varve.proto.v1.RemotePrefixState;
import io.varve.proto.v1.RestoreClusterStateRequest;
import io.varve.proto.v1.RestoreClusterStateResponse;
import io.varve.proto.v1.RestoreSource;
import io.varve.proto.v1.RestoreState;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs {@code varve remote} and the client's backup operations against prepared responses. */
@Timeout(60)
class RemoteCommandsTest {
    private static final long NOON = 1_767_268_800_000L;

    private final ScriptedNode node;

    RemoteCommandsTest() throws IOException {
        node = new ScriptedNode(ConfigServiceGrpc.getServiceDescriptor());
    }

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void shouldListPrefixesAndFailForAnUnreadableOne() {
        var listed = listed(RemotePrefixState.REMOTE_PREFIX_STATE_UNOWNED);
        listed.addPrefixesBuilder()
                .setId("b.0")
                .setTopic("prices")
                .setError(ErrorReasons.error(
                        ErrorReason.ERROR_REASON_REMOTE_OBJECT_DAMAGED, "b.0/0/manifest is missing"));
        node.respond(listed);

        CommandRun run = varve("remote", "list");

        assertThat(run.out())
                .containsPattern("a.0 +orders +unowned +3 +2.0KiB +2026-01-01T12:00:00Z \\(.* ago\\)")
                .contains("unreadable");
        assertThat(run.err()).contains("b.0/0/manifest is missing");
        assertThat(run.exitCode()).isEqualTo(ExitStatus.PARTIAL.code());
    }

    @Test
    void shouldWarnOfAnIncompleteBackupWithoutFailingTheDeletion() { // O28
        var deleted = DeleteTopicsResponse.newBuilder();
        deleted.addResultsBuilder().setName("orders").setWarning("the backup is incomplete");
        node.respond(deleted);

        CommandRun run = varve("topic", "delete", "orders", "--yes");

        assertThat(run.err()).contains("the backup is incomplete");
        assertThat(run.exitCode()).isZero();
    }

    @Test
    void shouldOnlyPlanWithoutExecute() {
        node.respond(plan());

        CommandRun run = varve("remote", "restore", "orders", "--as", "copy", "--id", "a.0");

        assertThat(run.out()).contains("2026-01-01T12:00:00Z", "Add --execute");
        assertThat(node.requests)
                .containsExactly(RestoreTopicsRequest.newBuilder()
                        .addTopics("orders")
                        .setNewName("copy")
                        .addIds("a.0")
                        .build());
        assertThat(varve("remote", "restore").exitCode()).isEqualTo(ExitStatus.USAGE.code());
        assertThat(varve("remote", "restore", "orders", "--as", " ").exitCode()).isEqualTo(ExitStatus.USAGE.code());
    }

    @Test
    void shouldImportEachPageAfterTheTopicsAndFailIfAnOperatorMustAct() {
        var plan = plan().setWriter("abc");
        plan.getTopicsBuilder(0).setOmittedRecords(7);
        plan.addPendingStateBuilder().setKind("mqtt-sessions").setPages(2);
        var imported = RestoreClusterStateResponse.newBuilder();
        var damaged = imported.clone();
        damaged.addNotesBuilder().setMessage("a page is missing").setNeedsAction(true);
        node.respond(plan, progress(RestoreState.RESTORE_STATE_DONE), damaged, imported, imported);

        CommandRun run = varve("remote", "restore", "--cluster", "--consistent", "--execute");

        assertThat(run.out()).contains("of writer abc", "orders omits 7 records", "action needed: a page is missing");
        assertThat(run.exitCode()).isEqualTo(ExitStatus.PARTIAL.code());
        var page = RestoreClusterStateRequest.newBuilder().setKind("mqtt-sessions");
        assertThat(node.requests)
                .endsWith(page.build(), page.setPage(1).build(), page.clear().build());
        assertThat(varve("remote", "restore", "--cluster", "orders").exitCode()).isEqualTo(ExitStatus.USAGE.code());
    }

    @Test
    void shouldSendNeitherTopicsNorAllWithAnOptionThatAnOlderNodeWouldIgnore() {
        node.respond(plan());

        varve("remote", "restore", "--all", "--from", "abc");

        assertThat(node.requests)
                .containsExactly(RestoreTopicsRequest.newBuilder()
                        .setSource(RestoreSource.newBuilder().setWriter("abc"))
                        .build());
    }

    @Test
    void shouldAskBeforeItReleasesTheHeldTopics() {
        var topics = ListTopicsResponse.newBuilder();
        var configs = DescribeTopicConfigsResponse.newBuilder();
        for (String name : List.of("held", "free")) {
            topics.addTopicsBuilder().setName(name);
            configs.addTopicsBuilder()
                    .setTopic(name)
                    .addConfigsBuilder()
                    .setName("remote.retention.hold")
                    .setValue(Boolean.toString(name.equals("held")));
        }
        var altered = AlterTopicConfigsResponse.newBuilder();
        node.respond(topics, configs, altered, topics, configs, altered, altered);

        assertThat(varve("remote", "release").err()).contains("beyond the retention of 1 topic", "add -y");
        assertThat(varve("remote", "release", "-y").exitCode()).isZero();
        var change = AlterTopicConfigsRequest.newBuilder();
        change.addChangesBuilder().setTopic("held").addUnset("remote.retention.hold");
        assertThat(node.requests).containsOnlyOnce(change.build());
    }

    @Test
    void shouldReportATopicWhoseHoldCannotBeRead() {
        var topics = ListTopicsResponse.newBuilder();
        topics.addTopicsBuilder().setName("orders");
        var configs = DescribeTopicConfigsResponse.newBuilder();
        configs.addTopicsBuilder()
                .setTopic("orders")
                .getErrorBuilder()
                .setReason(ErrorReason.ERROR_REASON_INVALID_REQUEST)
                .setMessage("orders is unreadable");
        node.respond(topics, configs, topics, configs);

        for (CommandRun run :
                List.of(varve("remote", "release", "-y"), varve("remote", "release", "-y", "-o", "json"))) {
            assertThat(run.err()).contains("orders is unreadable");

            assertThat(run.exitCode()).isEqualTo(ExitStatus.PARTIAL.code());
        }
    }

    @Test
    void shouldEscapeTheNamesThatComeFromTheStore() {
        var found = ListRemotePrefixesResponse.newBuilder();
        found.addPrefixesBuilder().setTopic("a\tb");
        found.addWritersBuilder().setClusterId("c\td");
        node.respond(found);

        assertThat(varve("remote", "list").out()).contains("a\\tb", "c\\td");
    }

    @Test
    void shouldSayWhatThePurgeOfAWriterDeletes() {
        assertThat(varve("remote", "purge", "clusters/abc").err()).contains("restore points", "users", "add -y");
    }

    @Test
    void shouldAskForAdoptionAfterRestoringTheSchemas() {
        var plan = plan();
        var done = progress(RestoreState.RESTORE_STATE_DONE);
        plan.getTopicsBuilder(0).setTopic("_schemas");
        done.getRestoresBuilder(0).setTopic("_schemas");
        node.respond(plan, done);

        assertThat(varve("remote", "restore", "--all", "--execute").err()).contains("varve schema adopt _schemas");
    }

    @Test
    void shouldFollowARestoreThroughAFailoverAndReportSkippedGroups() {
        var done = progress(RestoreState.RESTORE_STATE_DONE);
        done.getRestoresBuilder(0)
                .addSkippedGroupsBuilder()
                .setGroup("billing")
                .setReason("it has members in this cluster");
        node.respond(
                plan(),
                progress(RestoreState.RESTORE_STATE_COPYING),
                ErrorReasons.error(ErrorReason.ERROR_REASON_NOT_CONTROLLER, "node 1 is not the active controller")
                        .toBuilder(),
                done);

        CommandRun run = varve("remote", "restore", "--all", "--execute");

        assertThat(run.err()).contains("restoring: 0 of 1 topic done, 1.0KiB of 2.0KiB copied");
        assertThat(run.out())
                .contains(
                        "group billing was not fully restored in topic orders: it has members",
                        "restored 1 topic",
                        "remote.retention.hold");
        assertThat(run.exitCode()).isEqualTo(ExitStatus.PARTIAL.code());
    }

    @Test
    void shouldStopAtARestoreThatNeedsAnOperator() {
        var stalled = progress(RestoreState.RESTORE_STATE_COPYING);
        stalled.getRestoresBuilder(0)
                .setError(ErrorReasons.error(ErrorReason.ERROR_REASON_REMOTE_OBJECT_DAMAGED, "an object is missing"));
        node.respond(plan(), stalled);

        CommandRun run = varve("remote", "restore", "orders", "--execute", "-o", "json");

        assertThat(run.out() + run.err()).contains("REMOTE_OBJECT_DAMAGED");
        assertThat(run.exitCode()).isEqualTo(ExitStatus.FAILURE.code());
    }

    @Test
    void shouldAskBeforeAPurgeAndRepeatItUntilItIsDone() {
        var deleted = listed(RemotePrefixState.REMOTE_PREFIX_STATE_DELETED);
        node.respond(deleted, listed(RemotePrefixState.REMOTE_PREFIX_STATE_LIVE));
        assertThat(varve("remote", "purge", "a.0").err())
                .contains("This deletes the backup of topic orders (a.0, 2.0KiB)", "add -y");
        assertThat(varve("remote", "purge", "a.0", "-y").exitCode()).isEqualTo(ExitStatus.CONFLICT.code());
        assertThat(node.requests).noneMatch(PurgeRemotePrefixRequest.class::isInstance);

        node.respond(
                deleted,
                PurgeRemotePrefixResponse.newBuilder(),
                PurgeRemotePrefixResponse.newBuilder().setDone(true).setDeletedObjects(5));
        assertThat(varve("remote", "purge", "a.0", "-y").out()).startsWith("purged a.0: deleted 5 objects");
    }

    @Test
    void shouldListAndRestoreThroughTheClient() {
        node.respond(
                listed(RemotePrefixState.REMOTE_PREFIX_STATE_DELETED),
                plan(),
                progress(RestoreState.RESTORE_STATE_DONE));
        try (VarveClient client =
                VarveClient.builder().bootstrap(node.address()).build()) {
            AdminBackups backups = client.admin().backups();
            Optional<Instant> noon = Optional.of(Instant.ofEpochMilli(NOON));

            assertThat(backups.list().join())
                    .containsExactly(new AdminBackups.Prefix(
                            "a.0", "orders", AdminBackups.State.DELETED, 3, 2048, noon, Optional.empty()));
            assertThat(backups.restore(AdminBackups.Restore.ofTopics("orders")).join())
                    .isEqualTo(new AdminBackups.Restored(
                            new AdminBackups.Plan(Map.of("orders", "a.0"), 2048, noon), Map.of()));
        }
    }

    private CommandRun varve(String... args) {
        return CommandRun.with(Map.of("VARVE_BOOTSTRAP", node.address()), args);
    }

    private static ListRemotePrefixesResponse.Builder listed(RemotePrefixState state) {
        var response = ListRemotePrefixesResponse.newBuilder();
        response.addPrefixesBuilder()
                .setId("a.0")
                .setTopic("orders")
                .setState(state)
                .setPartitions(3)
                .setSizeBytes(2048)
                .setRestorePointMs(NOON);
        return response;
    }

    private static RestoreTopicsResponse.Builder plan() {
        var response = RestoreTopicsResponse.newBuilder().setRestorePointMs(NOON);
        response.addTopicsBuilder()
                .setTopic("orders")
                .setId("a.0")
                .setSizeBytes(2048)
                .setRestorePointMs(NOON)
                .setState(RestoreState.RESTORE_STATE_PLANNED);
        return response;
    }

    private static DescribeRestoresResponse.Builder progress(RestoreState state) {
        var response = DescribeRestoresResponse.newBuilder();
        response.addRestoresBuilder().setTopic("orders").setState(state).setCopiedBytes(1024);
        return response;
    }
}
