// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestSecurity;
import io.varve.broker.oidc.VerifiedToken;
import io.varve.proto.v1.SetUserRequest;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ExternalNameTest {
    @AutoClose
    private final TestBroker node = new TestBroker(new TestImage().nodes(1), true, 1);

    @Test
    void shouldNotLetATokenWithoutAPrefixSetThePasswordOfTheLocalUser() {
        node.security.user("ann");
        node.security.enforce();
        var token = new VerifiedToken("User:ann", "ann", Set.of(), Long.MAX_VALUE);
        var caller = new Caller(node.security.control, Credential.of(token), TestSecurity.ORIGIN);
        var request = SetUserRequest.newBuilder().setName("ann");
        request.addVerifiersBuilder();

        assertThatThrownBy(() -> node.broker
                        .admin()
                        .security()
                        .setUser(caller, request.build())
                        .join())
                .hasMessageContaining("may not alter the cluster");
    }
}
