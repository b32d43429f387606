// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Origin;
import io.varve.broker.security.Passwords;
import io.varve.metadata.Controller;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.SecretBytes;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MetadataRecord.AccessModeRecord;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.metadata.image.MetadataRecord.RevocationRecord;
import io.varve.metadata.image.MetadataRecord.RuleRecord;
import io.varve.metadata.image.MetadataRecord.UserRecord;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.v1.DescribeCertificatesResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.transport.ScramClient;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class AccessStateTest {
    static final MetadataRecord LINK = new MetadataRecord.LinkRecord(
            "east",
            7,
            1,
            "id",
            new LinkSpec(
                    List.of(), LinkSpec.Selection.ALL, LinkSpec.Selection.ALL, new TreeMap<>(), 0, false, true, true),
            Optional.empty());

    private final TestImage source = new TestImage().nodes(1);
    private final TestImage target = new TestImage().nodes(1).plus(LINK);
    private final List<String> audit = new ArrayList<>();
    private final DescribeCertificatesResponse.Builder certificates = DescribeCertificatesResponse.newBuilder();
    private final StateKind imported = kind(target);

    private StateKind kind(TestImage image) {
        return new AccessState(
                image,
                new Controller(
                        command -> CompletableFuture.completedFuture(image.apply(command)), image, UUID::randomUUID),
                new AuditLog(audit::add),
                Runnable::run,
                () -> CompletableFuture.completedFuture(certificates.build()));
    }

    private List<StateEntry> read(TestImage image) {
        return kind(image).read(ByteString.EMPTY).join().getEntriesList();
    }

    private static RuleRecord acl(String principal, String topic, boolean allows) {
        return new RuleRecord(
                new AclEntry(principal, "*", Resource.RESOURCE_TOPIC, topic, false, Operation.OPERATION_READ, allows));
    }

    private static UserRecord user(String name, boolean isSuper, String password) {
        return new UserRecord(new UserImage(name, isSuper, Passwords.verifiers(password), 99));
    }

    @Test
    void shouldAddRestrictionsFirstAndRemoveThemLast() {
        source.plus(acl("User:*", "*", true))
                .plus(acl("Role:guests", "pay", false))
                .plus(user("ann", false, "old"))
                .plus(new RevocationRecord("ab"))
                .plus(new EntityConfigRecord(EntityType.ROLE, "guests", new TreeMap<>(Map.of("User:ann", ""))));

        assertThat(imported.put(read(source), "east").join()).isEmpty();
        assertThat(read(target)).isEqualTo(read(source));
        assertThat(audit.toString())
                .containsSubsequence(
                        "link east: acl deny Role:guests read topic:pay from *",
                        "revoked certificate ab",
                        "role guests member User:ann",
                        "acl allow",
                        "user ann");

        audit.clear();
        imported.put(read(source), "east").join();
        assertThat(audit).isEmpty();

        assertThat(imported.remove(read(target)).join()).containsOnlyKeys("revoked certificate ab");
        assertThat(audit.toString()).containsSubsequence("acl allow", "user ann", "role guests", "acl deny");
        assertThat(read(target)).hasSize(1);
    }

    @Test
    void shouldGrantNothingWhileARestrictionIsRefusedOrUnknown() {
        source.plus(acl("User:*", "*", true));
        var later = new ArrayList<>(read(source));
        later.add(StateEntry.newBuilder().setKey("blocked network").build());
        source.plus(acl("Team:x", "pay", false));

        assertThat(imported.put(later, "").join()).hasSize(2);
        assertThat(imported.put(read(source), "").join()).hasSize(2);
        assertThat(read(target)).isEmpty();
    }

    @Test
    void shouldChangeOnlyTheSuperUsersThatTheLinkCreated() {
        UserRecord admin = user("admin", true, "new");
        target.plus(admin);
        source.plus(user("admin", false, "old")).plus(user("ops", true, "first"));
        assertThat(imported.put(read(source), "east").join()).containsOnlyKeys("user admin");

        source.plus(user("ops", true, "second"));
        assertThat(imported.put(read(source), "").join()).containsOnlyKeys("user admin", "user ops");
        assertThat(imported.put(read(source), "east").join()).containsOnlyKeys("user admin");
        assertThat(imported.remove(read(target)).join()).containsOnlyKeys("user admin");
        assertThat(target.get().security().users().values()).containsExactly(admin.user());
    }

    @Test
    void shouldNotRevokeTheCertificateOfANodeAndGrantNothingUntilItIsReplaced() {
        source.plus(new RevocationRecord("1")).plus(new RevocationRecord("2")).plus(acl("User:ann", "a", true));
        var node = certificates.addNodesBuilder().setNodeId(3).setSerial("1");

        assertThat(imported.put(read(source), "")
                        .join()
                        .get("revoked certificate 1")
                        .why())
                .contains("node 3");
        assertThat(read(target)).map(StateEntry::getKey).containsExactly("revoked certificate 2");

        node.setSerial("5");
        assertThat(imported.put(read(source), "").join()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void shouldAcceptAnOldPasswordOverScram(ScramMechanism mechanism) {
        source.plus(user("ann", false, "old"));
        try (var node = new TestBroker()) {
            kind(node.image).put(read(source), "").join();
            var server = node.broker
                    .authentication()
                    .scram(mechanism, new Origin("public", InetAddress.getLoopbackAddress()));
            var client = new ScramClient("ann", "nonce");

            byte[] challenge = server.next(client.firstMessage().getBytes(StandardCharsets.UTF_8))
                    .join()
                    .message();
            String proof = client.finalMessage(mechanism.word(), new String(challenge, StandardCharsets.UTF_8), "old");
            var last = server.next(proof.getBytes(StandardCharsets.UTF_8)).join();

            assertThat(last.caller()).isNotNull();
            assertThat(client.isProof(last.message())).isTrue();
        }
    }

    @Test
    void shouldReportAnOpenTargetAndKeepTheSecret() {
        source.plus(new AccessModeRecord(AccessMode.ENFORCE, SecretBytes.of("hidden".getBytes(StandardCharsets.UTF_8))))
                .plus(acl("User:ann", "a", true));

        assertThat(read(source).toString()).doesNotContain("hidden");
        assertThat(imported.put(read(source), "").join().values())
                .singleElement()
                .asString()
                .contains("varve acl mode enforce");
        assertThat(target.get().security().rules()).hasSize(1);
    }

    @Test
    void shouldImportNothingForALinkThatWasDeleted() {
        source.plus(acl("User:ann", "a", true));

        assertThat(imported.put(read(source), "north").join()).hasSize(1);
        assertThat(read(target)).isEmpty();
    }
}
