// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.Quota;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.SecretBytes;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.access.Verifier;
import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.command.CommandBody.DeleteUser;
import io.varve.metadata.command.CommandBody.OfSecurity;
import io.varve.metadata.command.CommandBody.RevokeCertificate;
import io.varve.metadata.command.CommandBody.SetAccessMode;
import io.varve.metadata.command.CommandBody.SetQuota;
import io.varve.metadata.command.CommandBody.SetUser;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.FeatureRecord;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SecurityCommandsTest {

    private static final int SEEDS = 60;

    private final World world = new World().nodes(1).atLevel(FeatureRange.ACCESS);

    private SecurityImage security() {
        return world.image().security();
    }

    /** Returns the reason for a refusal; UNRECOGNIZED for none. */
    private ErrorReason as(String principal, OfSecurity body) {
        return world.applied(new MetadataCommand(0, Optional.empty(), 0, principal, body))
                .result()
                .rejection()
                .map(MetadataError::reason)
                .orElse(ErrorReason.UNRECOGNIZED);
    }

    private static final ErrorReason DONE = ErrorReason.UNRECOGNIZED;
    private static final ErrorReason REFUSED = ErrorReason.ERROR_REASON_CLUSTER_AUTHORIZATION_FAILED;

    private static Verifier verifier(ScramMechanism mechanism, int iterations, int keyLength) {
        return new Verifier(
                mechanism,
                SecretBytes.of(new byte[16]),
                iterations,
                SecretBytes.of(new byte[keyLength]),
                SecretBytes.of(new byte[keyLength]));
    }

    private static SetUser user(String name, Optional<Boolean> isSuper) {
        return new SetUser(name, isSuper, List.of(verifier(ScramMechanism.SHA_256, 4096, 32)), Set.of(), false, false);
    }

    private static AclEntry acl(String user, String topic) {
        return new AclEntry("User:" + user, "*", Resource.RESOURCE_TOPIC, topic, false, Operation.OPERATION_READ, true);
    }

    @Test
    void shouldLetOnlySuperUsersCreateSuperUsersAndChangeTheMode() { // S1
        assertThat(as("User:alice", user("root", Optional.of(true)))).isEqualTo(REFUSED);
        assertThat(as(ClientPrincipal.ANONYMOUS, mode(AccessMode.ENFORCE))).isEqualTo(REFUSED);
        assertThat(as("", mode(AccessMode.ENFORCE))).isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUEST);
        assertThat(as(ClientPrincipal.OWNER, user("root", Optional.of(true)))).isEqualTo(DONE);
        assertThat(as("User:alice", user("root", Optional.empty()))).isEqualTo(REFUSED);
        assertThat(as("User:alice", new DeleteUser("root", false))).isEqualTo(REFUSED);
        assertThat(as("User:alice", user("alice", Optional.empty()))).isEqualTo(DONE);
        assertThat(as("User:alice", user("alice", Optional.of(true)))).isEqualTo(REFUSED);
        assertThat(as("User:root", user("alice", Optional.of(true)))).isEqualTo(DONE);
        assertThat(as("User:root", mode(AccessMode.ENFORCE))).isEqualTo(DONE);
        assertThat(security().mode()).isEqualTo(AccessMode.ENFORCE);
    }

    @Test
    void shouldRefuseInvalidNamesCredentialsAndAcls() { // S2
        for (String name : List.of("", " ", " a", "a\n", "*", "ANONYMOUS", "OWNER", "x".repeat(256))) {
            assertThat(as(ClientPrincipal.OWNER, user(name, Optional.empty())))
                    .as(name)
                    .isEqualTo(ErrorReason.ERROR_REASON_UNACCEPTABLE_CREDENTIAL);
        }
        for (Verifier bad : List.of(
                verifier(ScramMechanism.SHA_256, 4095, 32),
                verifier(ScramMechanism.SHA_256, 16385, 32),
                verifier(ScramMechanism.SHA_256, 4096, 64),
                verifier(ScramMechanism.SHA_512, 4096, 32))) {
            assertThat(as(
                            ClientPrincipal.OWNER,
                            new SetUser("a", Optional.empty(), List.of(bad), Set.of(), false, false)))
                    .isEqualTo(ErrorReason.ERROR_REASON_UNACCEPTABLE_CREDENTIAL);
        }
        var prefixOfAnything =
                new AclEntry("User:a", "*", Resource.RESOURCE_TOPIC, "*", true, Operation.OPERATION_READ, true);
        var withoutPrincipalType =
                new AclEntry("a", "*", Resource.RESOURCE_TOPIC, "t", false, Operation.OPERATION_READ, true);
        for (AclEntry bad : List.of(prefixOfAnything, withoutPrincipalType)) {
            assertThat(as(ClientPrincipal.OWNER, new ChangeRules(List.of(bad), List.of())))
                    .isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUEST);
        }
        assertThat(security().users()).isEmpty();
        assertThat(security().rules()).isEmpty();
    }

    @Test
    void shouldDeleteAclsWithTheirUserAndNeverLowerTheUsersIndex() { // S3
        as(ClientPrincipal.OWNER, user("alice", Optional.empty()));
        long first = security().user("alice").orElseThrow().index();
        as(ClientPrincipal.OWNER, new ChangeRules(List.of(acl("alice", "t"), acl("bob", "t")), List.of()));
        as(ClientPrincipal.OWNER, new DeleteUser("alice", false));
        assertThat(security().rules()).containsExactly(acl("bob", "t"));
        as(ClientPrincipal.OWNER, user("alice", Optional.empty()));
        assertThat(security().user("alice").orElseThrow().index()).isGreaterThan(first);
        as(ClientPrincipal.OWNER, new ChangeRules(List.of(acl("alice", "t")), List.of()));
        as(ClientPrincipal.OWNER, new DeleteUser("alice", true));
        assertThat(security().rules()).contains(acl("alice", "t"));
        assertThat(as(ClientPrincipal.OWNER, new DeleteUser("alice", true)))
                .isEqualTo(ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND);
    }

    @Test
    void shouldDeleteAUserWithoutCredentials() {
        as(ClientPrincipal.OWNER, user("alice", Optional.empty()));
        as(
                ClientPrincipal.OWNER,
                new SetUser("alice", Optional.empty(), List.of(), Set.of(ScramMechanism.SHA_256), false, false));
        assertThat(security().users()).isEmpty();
        assertThat(as(ClientPrincipal.OWNER, user("alice", Optional.empty()))).isEqualTo(DONE);
        var again = new SetUser("alice", Optional.empty(), List.of(), Set.of(), true, false);
        assertThat(as(ClientPrincipal.OWNER, again)).isEqualTo(ErrorReason.ERROR_REASON_DUPLICATE_RESOURCE);
    }

    @Test
    void shouldLimitTheNumberOfAcls() { // S4
        var most = new ArrayList<AclEntry>();
        for (int i = 0; i < SecurityCommands.MAX_ACLS; i++) {
            most.add(acl("alice", "t" + i));
        }
        assertThat(as(ClientPrincipal.OWNER, new ChangeRules(most, List.of()))).isEqualTo(DONE);
        assertThat(as(ClientPrincipal.OWNER, new ChangeRules(List.of(acl("alice", "one more")), List.of())))
                .isEqualTo(ErrorReason.ERROR_REASON_POLICY_VIOLATION);
        assertThat(as(
                        ClientPrincipal.OWNER,
                        new ChangeRules(List.of(acl("alice", "one more")), List.of(acl("alice", "t1")))))
                .isEqualTo(DONE);
    }

    @Test
    void shouldRefuseUsersBelowTheirFeatureLevel() {
        var old = new World().nodes(1).atLevel(FeatureRange.MOVES);
        assertThat(old.reasonOf(user("alice", Optional.empty())))
                .isEqualTo(ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION);
    }

    @Test
    void shouldShowNoSecretInAnyText() {
        as(ClientPrincipal.OWNER, user("alice", Optional.empty()));
        assertThat(security().toString()).contains("alice").contains("(hidden)").doesNotContain("[0, 0");
        assertThat(user("alice", Optional.empty()).toString()).doesNotContain("[0, 0");
    }

    @Test
    @Tag("slow")
    void shouldArriveAtTheSameBytesThroughASnapshotAtAnyPoint() throws Exception {
        for (int seed = 0; seed < SEEDS; seed++) {
            var random = new Random(seed);
            var machine = new MetadataMachine();
            var image = MetadataImage.EMPTY.plus(new FeatureRecord(FeatureRange.ACCESS));
            var restored = image;
            int refused = 0;
            for (int i = 1; i <= 100; i++) {
                byte[] command = CommandCodec.encode(new MetadataCommand(
                        0,
                        Optional.empty(),
                        0,
                        random.nextInt(4) == 0 ? "User:a" : ClientPrincipal.OWNER,
                        any(random)));
                var context = new ApplyContext(i, 1);
                var applied = machine.apply(image, context, command);
                refused += applied.result().rejection().isPresent() ? 1 : 0;
                image = applied.image();
                restored = SnapshotCodec.decode(SnapshotCodec.encode(
                        machine.apply(restored, context, command).image()));
                assertThat(restored).as("seed %d", seed).isEqualTo(image);
            }
            assertThat(SnapshotCodec.encode(restored)).as("seed %d", seed).isEqualTo(SnapshotCodec.encode(image));
            assertThat(refused).as("seed %d is worth something", seed).isBetween(1, 80);
        }
    }

    private static OfSecurity any(Random random) {
        String name = String.valueOf((char) ('a' + random.nextInt(4)));
        return switch (random.nextInt(7)) {
            case 0 -> mode(AccessMode.values()[random.nextInt(3)]);
            case 1 -> user(name, random.nextBoolean() ? Optional.empty() : Optional.of(random.nextBoolean()));
            case 2 -> new DeleteUser(name, random.nextBoolean());
            case 3 -> new ChangeRules(List.of(acl(name, "t" + random.nextInt(5))), List.of());
            case 4 -> new SetQuota("User:" + name, OptionalLong.of(random.nextInt(2)), OptionalLong.empty());
            case 5 -> new RevokeCertificate(name);
            default -> new ChangeRules(List.of(), List.of(acl(name, "t" + random.nextInt(5))));
        };
    }

    private static SetAccessMode mode(AccessMode mode) {
        return new SetAccessMode(mode, SecretBytes.of(new byte[] {1}), false);
    }

    @Test
    void shouldNotTakeBackAnOperatorsModeForThatOfANewCluster() {
        as(ClientPrincipal.OWNER, mode(AccessMode.OFF));
        as(ClientPrincipal.CLUSTER, new SetAccessMode(AccessMode.ENFORCE, SecretBytes.of(new byte[] {2}), true));
        assertThat(security().mode()).isEqualTo(AccessMode.OFF);
        assertThat(security().secret().bytes()).containsExactly(1);
    }

    @Test
    void shouldStoreQuotasAndRemoveThoseWithoutARate() {
        as(ClientPrincipal.OWNER, new SetQuota("User:*", OptionalLong.of(10), OptionalLong.of(20)));
        as(ClientPrincipal.OWNER, new SetQuota("User:a", OptionalLong.of(5), OptionalLong.empty()));
        assertThat(security().quotas()).containsEntry("User:a", new Quota(5, 0));
        as(ClientPrincipal.OWNER, new SetQuota("User:a", OptionalLong.of(0), OptionalLong.empty()));
        assertThat(security().quotas()).containsOnlyKeys("User:*");
        assertThat(as(ClientPrincipal.OWNER, new SetQuota("User:a", OptionalLong.of(-1), OptionalLong.empty())))
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUEST);
    }

    @Test
    void shouldLetOnlySuperUsersRevoke() { // S1
        assertThat(as("User:a", new RevokeCertificate("ab"))).isEqualTo(REFUSED);
        assertThat(as(ClientPrincipal.OWNER, new RevokeCertificate("0AB")))
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUEST);
        assertThat(as(ClientPrincipal.OWNER, new RevokeCertificate("ab"))).isEqualTo(DONE);
        assertThat(security().revoked()).containsExactly("ab");
    }
}
