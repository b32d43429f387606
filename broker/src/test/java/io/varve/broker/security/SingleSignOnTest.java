// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestIssuer;
import io.varve.broker.fixture.TestSecurity;
import io.varve.broker.oidc.OidcProvider;
import io.varve.broker.oidc.VerifiedToken;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataRecord.AccessModeRecord;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.metadata.image.MetadataRecord.RuleRecord;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a verified token becomes, and where it is accepted. */
@Timeout(60)
class SingleSignOnTest {
    private static final Origin FROM = TestSecurity.ORIGIN;

    private final TestImage image = new TestImage();

    @AutoClose
    private final TestIssuer issuer = new TestIssuer();

    @AutoClose
    private final OidcProvider provider =
            new OidcProvider(issuer.settings(), System::currentTimeMillis, System::nanoTime);

    @AutoClose
    private final TestSecurity security = new TestSecurity(image);

    @AutoClose
    private final Passwords passwords =
            new Passwords(() -> SecurityImage.EMPTY, security.control.audit(), System::nanoTime);

    private final Authentication logins = new Authentication(
            passwords, chain -> "", security.ownerFile, security.control, provider, CertificatePrincipals.SUBJECTS);

    SingleSignOnTest() throws IOException {}

    @Test
    void shouldNotGiveATokenThePermissionsOfTheLocalUserOfItsName() {
        security.user("alice");
        security.enforce()
                .allow("alice", Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "local")
                .allow("oidc:alice", Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "own");

        Caller caller = byHeader("Bearer " + issuer.accessToken("alice"), true).join();

        assertThat(caller.seesTopic("own")).isTrue();
        assertThat(caller.seesTopic("local")).isFalse();
        assertThat(byHeader("Bearer " + issuer.accessToken("OWNER"), true)
                        .join()
                        .seesTopic("local"))
                .isFalse();
    }

    @Test
    void shouldExtendOnlyTheStreamsOfTheSameConnectionUserAndGroups() {
        long[] now = {0};
        OpenCalls calls = new OpenCalls(() -> SecurityImage.EMPTY, () -> now[0], _ -> "");
        List<String> ended = new ArrayList<>();
        calls.watch(token("ann", 10), "a", why -> ended.add("renewed"));
        calls.watch(token("ann", 10), "b", why -> ended.add("connection"));
        calls.watch(token("bob", 10), "a", why -> ended.add("user"));
        calls.watch(token("ann", 10, "admins"), "a", why -> ended.add("groups"));

        calls.renew(token("ann", 20), "a");
        now[0] = 19;
        calls.endWhatIsVoid();
        assertThat(ended).containsExactlyInAnyOrder("connection", "user", "groups");

        now[0] = 20;
        calls.endWhatIsVoid();
        assertThat(ended).endsWith("renewed");
    }

    private static Credential token(String name, long expiresMillis, String... groups) {
        return Credential.of(new VerifiedToken("User:oidc:" + name, name, Set.of(groups), expiresMillis));
    }

    @Test
    void shouldGiveATokenTheRolesOfItsGroups() {
        security.enforce();
        image.plus(new EntityConfigRecord(EntityType.ROLE, "ops", new TreeMap<>(Map.of("Group:admins", ""))));
        image.plus(new RuleRecord(
                new AclEntry("Role:ops", "*", Resource.RESOURCE_TOPIC, "logs", false, Operation.OPERATION_READ, true)));

        assertThat(byHeader("Bearer " + issuer.accessToken("alice", "admins"), true)
                        .join()
                        .seesTopic("logs"))
                .isTrue();
        assertThat(byHeader("Bearer " + issuer.accessToken("alice", "staff"), true)
                        .join()
                        .seesTopic("logs"))
                .isFalse();
    }

    private void role(String name, String member, Resource resource, String thing, boolean allows) {
        image.plus(new EntityConfigRecord(EntityType.ROLE, name, new TreeMap<>(Map.of(member, ""))));
        image.plus(new RuleRecord(
                new AclEntry("Role:" + name, "*", resource, thing, false, Operation.OPERATION_ALL, allows)));
    }

    private CompletableFuture<Caller> withClaim(String name, Object value, String... groups) {
        var claims = issuer.claims("alice").claim("groups", List.of(groups)).claim(name, value);
        return byHeader("Bearer " + issuer.sign(issuer.header(), claims), true);
    }

    @Test
    void shouldRefuseATokenWithoutItsGroupsOnlyWhileARoleOfAGroupHasAnEnforcedDenial() {
        role("readers", "Group:staff", Resource.RESOURCE_TOPIC, "logs", true);
        role("banned", "User:bob", Resource.RESOURCE_TOPIC, "logs", false);
        security.enforce();
        assertThat(TokenText.whoAmI(
                                withClaim("hasgroups", true).join(),
                                security.control.rules().roles())
                        .getGroupsNote())
                .contains("has left groups out");

        role("guests", "Group:contractors", Resource.RESOURCE_TOPIC, "pay", false);
        assertThatThrownBy(withClaim("hasgroups", true)::join)
                .hasMessageContainingAll("left the groups out", "Role:guests");
        assertThat(security.audit).singleElement().asString().contains("login-failed", "oidc:alice", "Role:guests");
        assertThat(withClaim("hasgroups", false).join().principal()).isEqualTo("User:oidc:alice");

        image.plus(new AccessModeRecord(AccessMode.OBSERVE, Secrets.draw()));
        assertThat(withClaim("hasgroups", true).join().seesTopic("pay")).isTrue();
    }

    @Test
    void shouldRefuseATokenThatLacksTheGroupsClaimOnlyWhileItCouldEscapeADenial() {
        String header = "Bearer " + issuer.sign(issuer.header(), issuer.claims("alice"));
        security.enforce().allow("*", Operation.OPERATION_ALL, Resource.RESOURCE_TOPIC, "*");
        role("readers", "Group:staff", Resource.RESOURCE_TOPIC, "logs", true);
        assertThat(byHeader(header, true).join().seesTopic("pay")).isTrue();

        role("guests", "Group:contractors", Resource.RESOURCE_TOPIC, "pay", false);

        assertThatThrownBy(byHeader(header, true)::join)
                .hasMessageContainingAll("Role:guests", "oidc.require.groups.claim");
    }

    @Test
    void shouldEndTheOpenSessionsOfATokenWithoutItsGroupsWhenADenialIsAdded() {
        security.enforce()
                .allow("*", Operation.OPERATION_ALL, Resource.RESOURCE_TOPIC, "*")
                .allow("*", Operation.OPERATION_ALL, Resource.RESOURCE_MQTT_TOPIC, "#");
        Caller caller = withClaim("_claim_names", Map.of("groups", "src1")).join();
        String ofConsole = "Varve " + logins.issueToken(caller).getToken();
        List<String> ended = new ArrayList<>();
        caller.watch(ended::add);
        withClaim("name", "complete").join().watch(ended::add);
        assertThat(caller.seesTopic("pay")).isTrue();
        assertThat(caller.mayUseMqtt(Operation.OPERATION_WRITE, "pay", "c")).isTrue();

        role("guests", "Group:contractors", Resource.RESOURCE_TOPIC, "pay", false);

        // A request in flight or a will is authorized before, or after, its connection is closed.
        assertThat(caller.seesTopic("pay")).isFalse();
        assertThat(caller.mayUseMqtt(Operation.OPERATION_WRITE, "pay", "c")).isFalse();
        assertThatThrownBy(byHeader(ofConsole, true)::join).hasMessageContaining("Role:guests");
        security.control.calls().endWhatIsVoid();
        assertThat(ended).singleElement().asString().contains("Role:guests");
    }

    @Test
    void shouldShowTheNameAndTheGroupsButNotGrantByTheName() {
        security.enforce().allow("oidc:jane", Operation.OPERATION_ALL, Resource.RESOURCE_TOPIC, "logs");
        role("analysts", "Group:data-team", Resource.RESOURCE_TOPIC, "logs", true);
        Caller caller =
                withClaim("preferred_username", "jane", "/ops", "/data-team").join();
        String note = "a role has the member Group:data-team, which does not match Group:/data-team, because groups are"
                + " compared exactly";

        assertThatThrownBy(() -> caller.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "logs"))
                .hasMessageContaining("User:oidc:alice (\"jane\") may not read topic logs; the token has the groups"
                        + " /data-team, /ops; " + note);
        assertThat(security.audit)
                .singleElement()
                .asString()
                .contains("\"display_name\":\"jane\"", "\"groups\":[\"/data-team\",\"/ops\"]");
        var denial = security.control.denials().all().get(0);
        assertThat(denial.getDisplayName() + denial.getGroupsList()).isEqualTo("jane[/data-team, /ops]");
        var me = TokenText.whoAmI(caller, security.control.rules().roles());
        assertThat(me.getDisplayName() + me.getGroupsList() + me.getGroupsNote())
                .isEqualTo("jane[/data-team, /ops]" + note);
    }

    @Test
    void shouldKeepADenialShortHoweverManyGroupsTheTokenHas() {
        security.enforce();
        String[] groups =
                IntStream.range(0, 40).mapToObj(i -> i + "\n".repeat(90)).toArray(String[]::new);
        Caller caller = withClaim("name", "jane", groups).join();

        assertThat(caller.denial(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "logs")
                        .getMessage())
                .endsWith(", and 32 more")
                .doesNotContain("\n");
    }

    @Test
    void shouldKeepTheGroupsInARequestInAConsoleSessionAndOnAnotherNode() {
        Caller caller = logins.singleSignOn()
                .byIdToken(issuer.idToken("alice", "n", "admins"), "n", FROM)
                .join();
        var session = logins.issueToken(caller);

        assertThat(caller.who().groups()).containsExactly("admins");
        assertThat(List.of(
                        caller.during("Fetch", "c", Duration.ZERO),
                        byHeader("Varve " + session.getToken(), true).join(),
                        security.authentication.forwarded(caller.principal(), List.of("admins"), FROM)))
                .extracting(Caller::who)
                .containsOnly(caller.who());
    }

    @Test
    void shouldNotCheckATokenThatArrivesUnencryptedFromAnotherMachine() {
        assertThatThrownBy(byHeader("Bearer " + issuer.accessToken("alice"), false)::join)
                .hasMessageContaining("unencrypted");

        assertThat(security.audit).singleElement().asString().contains("login-failed", "unencrypted");
        assertThat(issuer.requests).isEmpty();
    }

    @Test
    void shouldLetAClientRetryWhileTheNodeHasNoKeys() {
        issuer.setDown(true);

        assertThat(byHeader("Bearer " + issuer.accessToken("alice"), true)
                        .handle((caller, failure) ->
                                BrokerException.errorOf(failure).getReason())
                        .join())
                .isEqualTo(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION);
    }

    @Test
    void shouldNameTheMissingSettingWithoutAProvider() {
        var connection = new Authentication.HttpConnection(FROM, true, null, false);

        assertThatThrownBy(security.authentication.byHeader("Bearer x", connection)::join)
                .hasMessageContaining("oidc.issuer");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            n,,|auth=Bearer %s||                          ; User:oidc:alice
            n,a=alice,|auth=bearer %s|traceId=1||         ; User:oidc:alice
            n,a=oidc:alice,|host=h|auth=Bearer %s||       ; User:oidc:alice
            n,a=root,|auth=Bearer %s||                    ; authorization id differs
            n,,|auth=Basic %s||                           ; RFC 7628
            %s                                            ; RFC 7628
            """)
    void shouldReadTheInitialResponseOfOauthbearer(String form, String result) {
        byte[] message = form.formatted(issuer.accessToken("alice"))
                .replace('|', (char) 1)
                .getBytes(UTF_8);

        assertThat(logins.singleSignOn()
                        .byBearerMessage(message, FROM, true)
                        .handle((caller, failure) -> failure == null ? caller.principal() : failure.getMessage())
                        .join())
                .contains(result);
    }

    private CompletableFuture<Caller> byHeader(String header, boolean isLocal) {
        return logins.byHeader(header, new Authentication.HttpConnection(FROM, isLocal, null, true));
    }
}
