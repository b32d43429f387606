// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.AuditLog;
import io.varve.metadata.Controller;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.image.MetadataRecord.UserRecord;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ClusterStateTest {
    private static final String KEY = "0123456789abcdefghijklmnopqrstuvwxyz+/ABCDE=";
    private static final String OTHER = "x" + KEY;

    private final TestImage image =
            new TestImage().nodes(1).plus(new UserRecord(new UserImage("alice", true, List.of(), 1)));
    private final StateKind kind = new AccessState(
            image,
            new Controller(command -> CompletableFuture.completedFuture(image.apply(command)), image, UUID::randomUUID),
            new AuditLog(),
            Runnable::run,
            CompletableFuture::new);
    private final StatePage page = state(KEY).export(kind, ByteString.EMPTY).join();

    private static ClusterState state(String file) {
        return new ClusterState(() -> "east", () -> 42, BackupKey.parse(file.getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void shouldHideTheEntriesAndOpenThemWithAnOlderKeyFromAUtf8File() {
        assertThat(page.toByteString().toStringUtf8()).doesNotContain("alice", KEY);
        String file = "\uFEFF" + OTHER + "\r\n\r\n# old\r\n " + KEY + "\r\n";
        var key = BackupKey.parse(file.getBytes(StandardCharsets.UTF_8));
        assertThat(new ClusterState(() -> "west", () -> 0, key).open(kind, page, "east"))
                .extracting(StateEntry::getKey)
                .containsExactly("user alice");
        assertThatThrownBy(() -> BackupKey.parse(file.getBytes(StandardCharsets.UTF_16LE)))
                .hasMessage("is not UTF-8 text (line 1 has an invalid byte)");
    }

    @Test
    void shouldRefuseAShortKeyWithoutQuotingIt() {
        for (String file : List.of("", "hunter2", KEY + "\nhunter2")) {
            assertThatThrownBy(() -> state(file))
                    .hasMessageContaining("at least 32")
                    .hasMessageNotContaining("hunter2");
        }
    }

    @Test
    void shouldTellAMissingKeyFromAWrongOne() {
        var keyless = new ClusterState(() -> "west", () -> 0, BackupKey.NONE);
        assertThatThrownBy(keyless.export(kind, ByteString.EMPTY)::join).hasMessageContaining("has no key");
        assertThatThrownBy(() -> keyless.open(kind, page, "east")).hasMessageContaining("has no key");
        assertThatThrownBy(() -> state(OTHER).open(kind, page, "east")).hasMessageContaining("a key that is not in");
    }

    @Test
    void shouldRefuseAChangedOrUnsealedPage() {
        for (var changed : List.of(
                page.toBuilder().setTimeMs(43),
                page.toBuilder().setClusterId("west"),
                page.toBuilder().setKind("configs"),
                page.toBuilder().setSealed(page.getSealed().substring(0, 5)),
                page.toBuilder().setSealed(page.getSealed().concat(page.getSealed())),
                page.toBuilder()
                        .clearSealed()
                        .mergeFrom(kind.read(ByteString.EMPTY).join()))) {
            assertThatThrownBy(() -> state(KEY).open(kind, changed.build(), changed.getClusterId()))
                    .hasMessageContaining("so it is not imported");
        }
        assertThatThrownBy(() -> state(KEY).open(kind, page, "west")).hasMessageContaining("another cluster");
    }

    @Test
    void shouldRefuseRoutesThatLackTheSealOnlyIfTheNodeHasAKey() {
        StateKind routes = (StateKind) Proxy.newProxyInstance(
                StateKind.class.getClassLoader(),
                new Class<?>[] {StateKind.class},
                (self, method, arguments) -> switch (method.getName()) {
                    case "isSealed" -> false;
                    case "needsAuthentication" -> true;
                    default -> method.invoke(kind, arguments);
                });
        var keyless = new ClusterState(() -> "east", () -> 0, BackupKey.NONE);
        StatePage plain = keyless.export(routes, ByteString.EMPTY).join();

        assertThat(keyless.open(routes, plain, "east")).hasSize(1);
        assertThatThrownBy(() -> state(KEY).open(routes, plain, "east")).hasMessageContaining("is not encrypted");
        assertThat(state(KEY)
                        .open(
                                routes,
                                state(KEY).export(routes, ByteString.EMPTY).join(),
                                "east"))
                .hasSize(1);
    }

    @Test
    void shouldIgnoreEntriesBesideTheSealedOnes() {
        var extended = page.toBuilder()
                .addEntries(StateEntry.newBuilder().setKey("user bob"))
                .build();
        assertThat(state(KEY).open(kind, extended, "east"))
                .extracting(StateEntry::getKey)
                .containsExactly("user alice");
    }
}
