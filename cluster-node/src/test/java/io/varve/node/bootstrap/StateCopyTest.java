// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.broker.Broker;
import io.varve.broker.security.Origin;
import io.varve.broker.security.Passwords;
import io.varve.broker.state.AccessState;
import io.varve.broker.state.ClusterState;
import io.varve.broker.state.StateKind;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MetadataRecord.RuleRecord;
import io.varve.metadata.image.MetadataRecord.UserRecord;
import io.varve.metadata.image.RecordCodec;
import io.varve.node.feature.Feature;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(300)
class StateCopyTest {
    @TempDir
    private Path directory;

    private Broker broker;

    @Test
    void shouldImportThousandsOfUsersAndAclsAndAcceptTheOldPasswords() throws Exception {
        Path key = Files.writeString(directory.resolve("key"), "k".repeat(44) + "\n");
        List<MetadataRecord> records = new ArrayList<>();
        var verifiers = Passwords.verifiers("old");
        for (int i = 0; i < 5000; i++) {
            records.add(new RuleRecord(new AclEntry(
                    "User:u" + i % 2000,
                    "*",
                    Resource.RESOURCE_TOPIC,
                    "t" + i,
                    false,
                    Operation.OPERATION_READ,
                    i % 9 > 0)));
        }
        IntStream.range(0, 2000).forEach(i -> records.add(new UserRecord(new UserImage("u" + i, false, verifiers, 0))));
        List<StateEntry> entries = records.stream()
                .map(record -> StateEntry.newBuilder()
                        .setKey(
                                record instanceof UserRecord user
                                        ? "user " + user.user().name()
                                        : AccessState.key(((RuleRecord) record).rule()))
                        .setValue(RecordCodec.encode(record).toByteString())
                        .build())
                .toList();

        try (TestNode node =
                TestNode.startWith(directory.resolve("data"), context -> new Probe(), "backup.key.file: " + key)) {
            node.create(TestNode.topic("orders", 1, 1));
            ClusterState state = broker.state();
            StateKind access = state.kind("access").orElseThrow();
            assertThat(access.put(entries, "").join()).isEmpty();

            StatePage page = state.export(access, ByteString.EMPTY).join();
            assertThat(Set.copyOf(
                            state.open(access, page, broker.node().clusterId().toString())))
                    .isEqualTo(Set.copyOf(entries));
            assertThat(broker.authentication()
                            .byPassword("u1999", "old", new Origin("public", InetAddress.getLoopbackAddress()))
                            .join()
                            .principal())
                    .isEqualTo("User:u1999");
            assertThat(state.kinds())
                    .allSatisfy(kind -> state.export(kind, ByteString.EMPTY).join())
                    .extracting(StateKind::name)
                    .containsExactlyInAnyOrderElementsOf(StoredStateCoverageTest.BY_KIND.keySet());
        }
    }

    @Test
    void shouldRefuseAKeyInPlaceOfItsPathWithoutQuotingIt() {
        assertThatThrownBy(() -> TestNode.config(directory, "backup.key.file: hunter2"))
                .hasMessageContaining("must be the path of a file")
                .hasMessageNotContaining("hunter2");
    }

    private final class Probe implements Feature {
        @Override
        public String name() {
            return "probe";
        }

        @Override
        public void serve(Broker assembled) {
            broker = assembled;
        }

        @Override
        public void stop() {}
    }
}
