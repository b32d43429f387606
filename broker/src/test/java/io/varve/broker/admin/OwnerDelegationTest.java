// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestPeers;
import io.varve.broker.fixture.TestSecurity;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Authentication.HttpConnection;
import io.varve.broker.security.Caller;
import io.varve.broker.security.OwnerFile;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.proto.v1.DelegateOwnerRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnerDelegationTest {
    private final TestImage image = new TestImage();
    private final TestSecurity first = new TestSecurity(image).enforce();
    private final TestSecurity second = new TestSecurity(image);
    private final TestPeers peers = new TestPeers().script(2, request -> second.authentication.issueOwnerToken());
    private final OwnerDelegation delegation =
            new OwnerDelegation(first.authentication, peers, new AuditLog(first.audit::add));
    private String fileHeader;
    private Caller owner;

    @BeforeEach
    void logIn(@TempDir Path directory) throws IOException {
        first.ownerFile.write(directory, "127.0.0.1:7171", null);
        fileHeader =
                Files.readAllLines(directory.resolve(OwnerFile.NAME)).get(2).replace("token=", "Varve-Owner ");
        owner = logIn(first, fileHeader, true);
    }

    @AfterEach
    void close() {
        first.close();
        second.close();
    }

    @Test
    void shouldGiveTheOwnerATokenThatOnlyTheNamedNodeAccepts() {
        String header = delegate(owner, 2);

        assertThat(logIn(second, header, false).principal()).isEqualTo(ClientPrincipal.OWNER);
        assertThatThrownBy(() -> logIn(first, header, false)).hasMessageContaining("another node issued it");
        assertThat(first.audit).anyMatch(line -> line.contains("delegated the owner login to node 2"));
        assertThatThrownBy(() -> logIn(first, fileHeader, false)).hasMessageContaining("does not match");
    }

    @Test
    void shouldGiveNoTokenToAUserOrForAnotherToken() {
        Caller user = first.user("ann");
        first.allow("ann", Operation.OPERATION_ALTER, Resource.RESOURCE_CLUSTER, "kafka-cluster");
        Caller delegated = logIn(first, delegate(owner, 1), true);

        assertThatThrownBy(() -> delegate(user, 2)).hasMessageContaining("only the reader of this node's owner file");
        assertThatThrownBy(() -> delegate(delegated, 2)).hasMessageContaining("only the reader");
        assertThat(peers.called).isEmpty();
    }

    @Test
    void shouldNameANodeThatDoesNotAnswer() {
        assertThatThrownBy(() -> delegate(owner, 3)).hasMessageContaining("could not get an owner's token from node 3");
    }

    private String delegate(Caller caller, int nodeId) {
        var request = DelegateOwnerRequest.newBuilder().setNodeId(nodeId).build();
        Caller calling = caller.during("DelegateOwner", "test", Caller.DEFAULT_TIMEOUT);
        return "Varve " + delegation.delegate(calling, request).join().getToken();
    }

    private static Caller logIn(TestSecurity node, String header, boolean isLocal) {
        return node.authentication
                .byHeader(header, new HttpConnection(TestSecurity.ORIGIN, isLocal, null, true))
                .join();
    }
}
