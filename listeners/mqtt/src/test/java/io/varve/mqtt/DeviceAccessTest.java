// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt;

import static io.varve.mqtt.Packets.CONNECT_3;
import static io.varve.mqtt.Packets.CONNECT_5;
import static io.varve.mqtt.Packets.delivery;
import static io.varve.mqtt.Packets.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestSecurity;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.mqtt.device.DeviceObserver;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataRecord;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Authentication, ACLs and quotas of MQTT clients. */
class DeviceAccessTest {
    private static final String ANN = "10['MQTT' 05 C2 0001 [17 00] 'c' 'ann' 'secret']";

    @AutoClose
    private TestDevices node;

    private TestSecurity security;

    @BeforeEach
    void start(@TempDir Path directory) {
        node = new TestDevices(directory);
        security = node.data.security;
        security.user("ann");
    }

    @Test
    void shouldRequireTheRightPassword() {
        node.policy = new ListenerPolicy("mqtt", false, true);
        node.open().send(CONNECT_5).expectRefusal(0x87);
        node.open().send(CONNECT_3).expectRefusal(5);
        node.open().send(ANN.replace("secret", "wrong") + "30['a' []]").expectRefusal(0x86);
        node.open().send("10['MQTT' 04 C2 0000 'c' 'bob' 'secret']").expectRefusal(4);
        assertThat(node.sessions.opened).isEmpty();
        node.connect(ANN);
        assertThat(node.session().connect.getPrincipal()).isEqualTo("User:ann");
    }

    @Test
    void shouldTreatAnUnprovenNameAsAnonymousOnAnOpenListener() {
        node.connect(ANN.replace("ann", "bob"));
        node.connect("10['MQTT' 04 82 0000 'c' 'ann']");
        node.connect("10['MQTT' 05 42 0000 [] 'c' 'token']");
        node.open().send(ANN.replace("secret", "wrong")).expectRefusal(0x86);
        assertThat(node.sessions.opened).map(one -> one.connect.getPrincipal()).containsOnly(ClientPrincipal.ANONYMOUS);
    }

    @Test
    void shouldNotCheckAPasswordThatCrossedTheNetworkUnencrypted() throws Exception {
        node.address = InetAddress.getByName("192.0.2.1");
        assertThat(node.open().send(ANN).expectRefusal(0x87)).contains("TLS");
    }

    @Test
    void shouldCheckAnUnencryptedPasswordIfTheListenerAllowsThat() throws Exception {
        node.address = InetAddress.getByName("192.0.2.1");
        node.policy = new ListenerPolicy("mqtt", false, true, true);

        node.connect(ANN);

        assertThat(node.session().connect.getPrincipal()).isEqualTo("User:ann");
        node.open().send(ANN.replace("secret", "wrong")).expectRefusal(0x86);
    }

    @Test
    void shouldDisconnectAUserWhosePasswordHasChanged() {
        TestClient client = node.connect(ANN);
        node.data.image.plus(new MetadataRecord.UserRecord(new UserImage(
                "ann",
                false,
                node.data.image.get().security().user("ann").orElseThrow().verifiers(),
                2)));
        security.control.calls().endWhatIsVoid();
        assertThat(client.expectRefusal(0x87)).contains("changed or deleted");
    }

    @Test
    void shouldReportOverloadAndUnavailabilityAsSuch() {
        node.sessions.ready = CompletableFuture.failedFuture(
                new BrokerException(ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED, "busy", "wait"));
        assertThat(node.open().send(CONNECT_5).expectRefusal(0x89)).endsWith("busy: wait");
        node.open().send(CONNECT_3).expectRefusal(3);
        node.sessions.ready = new CompletableFuture<>();
        node.open().send(CONNECT_5).advance(30_000).expectRefusal(0x88);
    }

    @Test
    void shouldApplyTheCurrentAclsToPublishesAndWills() {
        security.enforce().allow("ann", Operation.OPERATION_WRITE, Resource.RESOURCE_MQTT_TOPIC, "%u/#");
        node.open()
                .send("10['MQTT' 05 C6 0000 [] 'c' [] 'bob' '' 'ann' 'secret']")
                .expectRefusal(0x87);
        TestClient client =
                node.connect(ANN).send("32['bob' 0001 []] 32['ann' 0002 []]").expect("40[0001 87] 40[0002]");
        security.deny("ann", Operation.OPERATION_WRITE, Resource.RESOURCE_MQTT_TOPIC, "#");
        client.send("32['ann' 0003 []]").expect("40[0003 87]");
    }

    @Test
    void shouldApplyAChangeOfARolesMembersToAConnectedClient() {
        security.enforce();
        var acl = new AclEntry(
                "Role:devices", "*", Resource.RESOURCE_MQTT_TOPIC, "%u/#", false, Operation.OPERATION_WRITE, true);
        node.data.image.plus(new MetadataRecord.RuleRecord(acl));
        node.data.image.plus(new MetadataRecord.EntityConfigRecord(
                EntityType.ROLE, "devices", new TreeMap<>(Map.of("User:ann", ""))));
        TestClient client = node.connect(ANN).send("32['ann' 0001 []]").expect("40[0001]");

        node.data.image.plus(new MetadataRecord.EntityConfigRecord(EntityType.ROLE, "devices", new TreeMap<>()));

        client.send("32['ann' 0002 []]").expect("40[0002 87]");
    }

    @Test
    void shouldApplyTheCurrentAclsToSubscriptionsAndDeliveries() {
        security.enforce().allow("ann", Operation.OPERATION_READ, Resource.RESOURCE_MQTT_TOPIC, "a/#");
        TestClient client = node.connect(ANN)
                .send("82[0001 [] '#' 00 'a/+' 02 '$SYS/#' 00 '$share/g/a' 01]")
                .expect("90[0001 [] 87 02 87 01]");
        assertThat(node.refusedSubscriptions).hasValue(2);
        node.session().emit(delivery(1, 1, message("a/b", 0)));
        client.expect("32['a/b' 0001 []]");
        security.deny("ann", Operation.OPERATION_READ, Resource.RESOURCE_MQTT_TOPIC, "a/b");
        node.session().emit(delivery(2, 1, message("a/b", 0)));
        client.expect("");
        assertThat(node.session().received(FromDevice.Done.class)).containsExactly(new FromDevice.Done(2));
        assertThat(node.drops).containsExactly(DeviceObserver.Drop.NOT_AUTHORIZED);
    }

    @Test
    void shouldPauseAPublisherOverItsQuotaAndSuspendItsKeepAlive() {
        security.quota("ann", 1, 0);
        TestClient client = node.connect(ANN).send("30['a' []" + "00".repeat(5_000) + "] 32['a' 0001 []]");
        assertThat(client.advance(29_500).expect("").reading).isFalse();
        security.quota("ann", 0, 0);
        client.advance(1_000).expect("40[0001]");
    }

    @Test
    void shouldDelayDeliveriesOverTheQuotaButNotAnswers() {
        security.quota("ann", 0, 1);
        TestClient client = node.connect(ANN.replace("0001", "0000"));
        node.session().emit(delivery(0, 0, message("a", 5_000)));
        client.take();
        node.session().emit(delivery(0, 0, message("b", 0)));
        client.advance(25_000).send("C0[]").expect("D0[]");
        security.quota("ann", 0, 0);
        client.advance(10_000).expect("30['b' []]");
    }
}
