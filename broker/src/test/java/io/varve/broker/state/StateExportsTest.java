// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestSecurity;
import io.varve.broker.security.Caller;
import io.varve.broker.state.StateKind.Stage;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** X26 on the source. */
class StateExportsTest {
    private final TestImage image = new TestImage().nodes(1);

    @AutoClose
    private final TestSecurity security = new TestSecurity(image);

    private final ClusterState state = new ClusterState(() -> "id", () -> 0, BackupKey.NONE);
    private final StateExports exports = new StateExports(state, () -> false);

    private record Empty(String name, Stage stage) implements StateKind {
        @Override
        public CompletableFuture<StatePage> read(ByteString cursor) {
            return CompletableFuture.completedFuture(StatePage.getDefaultInstance());
        }

        @Override
        public CompletableFuture<Map<String, Omission>> put(List<StateEntry> entries, String link) {
            throw new AssertionError();
        }

        @Override
        public CompletableFuture<Map<String, Omission>> remove(List<StateEntry> entries) {
            throw new AssertionError();
        }
    }

    StateExportsTest() {
        List.of("configs", SchemaFloor.KIND).forEach(name -> state.add(new Empty(name, Stage.AFTER_RECORDS)));
    }

    private StatePage read(Caller caller, String kind) {
        return exports.read(caller, StatePage.newBuilder().setKind(kind).build().toByteArray())
                .join();
    }

    @Test
    void shouldGiveAnOrdinaryUserOnlyTheSchemaIds() {
        Caller ann = security.enforce().user("ann");
        assertThatThrownBy(() -> read(ann, "configs")).hasMessageContaining("only super users");
        assertThat(read(ann, SchemaFloor.KIND).getClusterId()).isEqualTo("id");
    }

    @Test
    void shouldAuditRepeatedReadsOnce() {
        Caller ann = security.user("ann");
        read(ann, "configs");
        read(ann, "configs");
        assertThat(security.audit).singleElement().asString().contains("cluster state configs");
    }
}
