// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.varve.broker.fixture.TestIssuer;
import io.varve.broker.security.OwnerFile;
import io.varve.proto.v1.AccessMode;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.ChangeRoleMembersRequest;
import io.varve.proto.v1.ChangeRulesRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.RoleServiceGrpc;
import io.varve.proto.v1.SecurityServiceGrpc;
import io.varve.proto.v1.SetAccessModeRequest;
import io.varve.proto.v1.WhoAmIRequest;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(120)
class GroupsClaimTest {
    @Test
    void shouldRefuseATokenWithoutTheClaimUnderADenialUntilTheOperatorAllowsIt(@TempDir Path directory)
            throws Exception {
        try (TestIssuer issuer = new TestIssuer()) {
            String oidc = "oidc: {issuer: '" + issuer.url() + "', audience: varve%s}";
            String withoutClaim = issuer.sign(issuer.header(), issuer.claims("alice"));
            try (TestNode node = TestNode.start(directory, oidc.formatted(""))) {
                whoAmI(node, withoutClaim);
                denyAGroup(node, directory);

                whoAmI(node, issuer.accessToken("bob"));
                assertThatThrownBy(() -> whoAmI(node, withoutClaim))
                        .hasMessageContainingAll("UNAUTHENTICATED", "oidc.require.groups.claim: false");
            }
            try (TestNode node = TestNode.startFormatted(
                            List.of(TestNode.config(directory, oidc.formatted(", require.groups.claim: false"))))
                    .get(0)) {
                whoAmI(node, withoutClaim);
            }
        }
    }

    private static void denyAGroup(TestNode node, Path directory) throws IOException {
        RoleServiceGrpc.newBlockingStub(node.channel())
                .changeRoleMembers(ChangeRoleMembersRequest.newBuilder()
                        .setName("guests")
                        .addAdded("Group:contractors")
                        .build());
        var all = AccessRule.newBuilder()
                .setHost("*")
                .setOperation(Operation.OPERATION_ALL)
                .setName("*");
        Properties owner = new Properties();
        owner.load(new StringReader(Files.readString(directory.resolve(OwnerFile.NAME))));
        var security = security(node, "Varve-Owner " + owner.getProperty("token"));
        security.changeRules(ChangeRulesRequest.newBuilder()
                .addAdded(all.clone().setPrincipal("Role:guests").setResource(Resource.RESOURCE_TOPIC))
                .addAdded(all.clone()
                        .setPrincipal("User:ANONYMOUS")
                        .setResource(Resource.RESOURCE_CLUSTER)
                        .setAllows(true))
                .build());
        security.setAccessMode(SetAccessModeRequest.newBuilder()
                .setMode(AccessMode.ACCESS_MODE_ENFORCE)
                .build());
    }

    private static void whoAmI(TestNode node, String token) {
        security(node, "Bearer " + token).whoAmI(WhoAmIRequest.getDefaultInstance());
    }

    private static SecurityServiceGrpc.SecurityServiceBlockingStub security(TestNode node, String authorization) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), authorization);
        return SecurityServiceGrpc.newBlockingStub(node.channel())
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    }
}
