// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

import static io.varve.proto.v1.Operation.OPERATION_READ;
import static io.varve.proto.v1.Operation.OPERATION_WRITE;
import static io.varve.proto.v1.Resource.RESOURCE_MQTT_TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Resource;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MqttAclMatcherTest {
    private static final ClientPrincipal ANN = new ClientPrincipal("User:ann", "10.0.0.1");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            dev/%u/#  | ann                    | c    | dev/ann/t   | true  | true
            dev/%u/#  | ann                    | c    | dev/ann/+/# | true  | true
            dev/%u/#  | ann                    | c    | dev/bob/t   | false | false
            dev/%u/#  | ann                    | c    | dev/+/t     | false | false
            dev/%u/#  | ann                    | c    | dev/%u/t    | false | false
            dev/+     | ann                    | c    | dev/#       | false | false
            dev/%u/%c | %c                     | bob  | dev/bob/bob | false | false
            dev/%u/%c | ann                    | 42   | dev/ann/42  | true  | true
            dev/%u    | O=Acme,CN=d1           | c    | dev/d1      | true  | true
            dev/%u    | CN=a\\,b,CN=Users      | c    | dev/a,b     | true  | true
            dev/%u    | O=x\\,CN=admin,CN=d1   | c    | dev/admin   | false | false
            dev/%u    | oidc:x,CN=d1           | c    | dev/d1      | false | false
            dev/%u    | oidc:d1                | c    | dev/oidc:d1 | true  | true
            dev/%u    | ANONYMOUS              | c    | dev/        | false | true
            dev/%c/t  | ann                    | +    | dev/bob/t   | false | true
            dev/%c    | ann                    | '#'  | dev/#       | false | true
            dev/%c/t  | ann                    | a/b  | dev/a/b/t   | false | true
            dev/%c/t  | ann                    | a/b  | other       | false | false
            %c/#      | ann                    | $SYS | $SYS/x      | false | true
            '#'       | ann                    | c    | $SYS/x      | false | false
            *         | ann                    | c    | $SYS/#      | true  | true
            """)
    void shouldApplyAnAclOnlyToWhatItCovers(
            String filter, String user, String clientId, String wanted, boolean asAllow, boolean asDeny) {
        assertThat(MqttAclMatcher.covers(acl("*", "*", filter, true), wanted, "User:" + user, clientId))
                .isEqualTo(asAllow);
        assertThat(MqttAclMatcher.covers(acl("*", "*", filter, false), wanted, "User:" + user, clientId))
                .isEqualTo(asDeny);
    }

    @Test
    void shouldAllowAWideSubscriptionAndDenyTheNamesWithinIt() {
        var index = new AclIndex(
                SecurityImage.EMPTY.plus(acl("ann", "*", "dev/#", true)).plus(acl("*", "*", "dev/secret/#", false)));

        assertThat(List.of("dev/#", "$share/g/dev/+", "dev/secret/+", "$share/g/dev/secret", "dev/secret/x", "#"))
                .filteredOn(wanted ->
                        index.decideMqtt(ANN, OPERATION_READ, wanted, "c").isAllowed())
                .containsExactly("dev/#", "$share/g/dev/+");
    }

    @Test
    void shouldGrantNothingToAnotherUserAddressOperationOrResourceType() {
        var index = new AclIndex(SecurityImage.EMPTY.plus(acl("ann", ANN.host(), "*", true)));

        assertThat(index.decideMqtt(ANN, OPERATION_READ, "t", "c").isAllowed()).isTrue();
        assertThat(List.of(
                        index.decideMqtt(new ClientPrincipal("User:bob", ANN.host()), OPERATION_READ, "t", "c"),
                        index.decideMqtt(new ClientPrincipal("User:ann", "10.0.0.2"), OPERATION_READ, "t", "c"),
                        index.decideMqtt(ANN, OPERATION_WRITE, "t", "c"),
                        index.decide(ANN, OPERATION_READ, Resource.RESOURCE_TOPIC, "t")))
                .noneMatch(AclIndex.Decision::isAllowed);
    }

    private static AclEntry acl(String user, String host, String filter, boolean allows) {
        return new AclEntry("User:" + user, host, RESOURCE_MQTT_TOPIC, filter, false, OPERATION_READ, allows);
    }
}
