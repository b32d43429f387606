// SPDX-License-Identifier: Apache-2.0
package io.varve.it.security;

import static io.varve.proto.v1.RoleServiceGrpc.getChangeRoleMembersMethod;
import static io.varve.proto.v1.SecurityServiceGrpc.getSetQuotaMethod;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.it.console.Browser;
import io.varve.it.process.Commands;
import io.varve.proto.v1.ChangeRoleMembersRequest;
import io.varve.proto.v1.Quota;
import io.varve.proto.v1.SetQuotaRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(400)
@Tag("release")
class SecureConsoleIT {
    @Test
    void shouldShowAUserWhatTheRulesAllowForAsLongAsTheLoginHolds(@TempDir Path directory) throws Exception {
        try (Browser browser = new Browser();
                SecureNode node = new SecureNode(directory)) {
            node.userWithTopic("ann");
            node.topic("salaries");
            node.topic("prices");
            node.allow("ann", "DESCRIBE TOPIC prices");
            var producer = node.admin.producer(Serde.string(), Serde.string()).build();
            List.of("ann", "prices").forEach(topic -> producer.sendSync(ProducerRecord.of(topic, "inside " + topic)));
            String console = "https://127.0.0.1:" + node.files.httpPort();

            browser.open(console).sees("Password");
            browser.looksRight("login");
            browser.type("ann\twrong\n").sees("wrong name or password");
            browser.type("\t" + SecureNode.PASSWORD + "\n");
            assertThat(browser.sees("User:ann", "prices")).doesNotContain("salaries");
            browser.press("Cluster").sees("not authorized to describe the cluster");
            browser.press("MQTT").sees("User:ann may not describe the cluster", "varve acl allow ann describe cluster");
            explainsMissingPermissions(browser, console);
            browser.open(console + "/#records?topic=ann").sees("inside ann");
            assertThat(browser.open(console + "/#records?topic=prices").sees("✖", "may not read"))
                    .doesNotContain("inside");
            browser.click("valueContains").type("inside").click("Live tail").sees("Paused", "may not read");
            browser.open(console + "/#record?topic=prices&partition=0&offset=0").sees("Record of", "may not read");
            assertThat(browser.click("Replication").sees("prices:0 ★ leader")).doesNotContain("salaries");
            assertThat(browser.script("return JSON.stringify([sessionStorage, localStorage, document.cookie])"))
                    .doesNotContain(SecureNode.CANARY, "Basic");
            await().untilAsserted(() -> assertThat(node.log()).containsPattern("\"refused\".*User:ann.*prices"));

            assertThat(browser.open(console + "/#topic?topic=prices&tab=details")
                            .sees("Topic prices", "Throughput"))
                    .doesNotContain("Delete topic", "Produce record");
            browser.click("Topics").click("Create topic").sees("retention.ms");
            browser.type("other\n").sees("User:ann may not create topic other");
            browser.looksRight("action-denied");
            browser.open(console + "/#topic?topic=ann").sees("Topic ann", "inside ann");
            // Closing the node checks that the value is in no log.
            browser.click("Produce record")
                    .click("value")
                    .type(SecureNode.CANARY)
                    .click("Produce")
                    .sees("Produced to ann:0");
            await().untilAsserted(() -> assertThat(node.log())
                    .containsPattern("\"refused\".*User:ann.*CreateTopics.*other")
                    .containsPattern("\"console-action\".*User:ann.*Append.*topic:ann.*OK"));

            node.password("ann", "another " + SecureNode.PASSWORD);

            browser.sees("Password", "the token has expired");

            node.allow("ann", "READ GROUP <b>ü</b>");
            node.allow("ann", "READ SUBJECT prices-value");
            browser.open(console + "/#users").sees("Password");
            browser.click("name").type("admin\t" + SecureNode.PASSWORD + "\n").sees("super user", "Show ACLs");
            browser.looksRight("users");
            browser.click("Show ACLs")
                    .sees(
                            "ACLs are enforced",
                            "User:ann ● allow read group <b>ü</b>",
                            "allow read subject prices-value",
                            "Recent denials",
                            "describe subject salaries-value");
            assertThat(browser.script("return document.querySelectorAll('main b').length"))
                    .isEqualTo("0");
            browser.looksRight("acls");
            showsRolesAndQuotasAsText(browser, node);
            revokesTheTokenAtLogout(browser, node);
        }
    }

    private static void revokesTheTokenAtLogout(Browser browser, SecureNode node) throws IOException {
        String header = "Authorization: Varve "
                + browser.script("return sessionStorage['varve.token']").replace("\"", "");
        assertThat(ask(node, "WhoAmI", "-H", header)).endsWith("200");
        browser.click("Log out").sees("Password");
        assertThat(ask(node, "WhoAmI", "-H", header)).endsWith("401");
    }

    private static void explainsMissingPermissions(Browser browser, String console) throws IOException {
        for (String page : List.of("users", "roles", "ACLs", "quotas", "reassignments", "clients")) {
            browser.open(console + "/#" + page.toLowerCase(Locale.ROOT))
                    .sees("You do not have permission to see " + page, "varve acl allow ann describe");
        }
        browser.looksRight("denied");
        browser.open(console + "/#schemas").sees("There are no subjects that you may describe");
        browser.open(console + "/#subject?subject=salaries-value")
                .sees("varve acl allow ann describe subject:salaries-value");
    }

    private static void showsRolesAndQuotasAsText(Browser browser, SecureNode node) throws IOException {
        Map.of("analysts", List.of("User:ann", "Group:<b>ü</b>"), "operators", List.of("Group:platform-team"))
                .forEach((role, members) -> node.security
                        .call(
                                getChangeRoleMembersMethod(),
                                ChangeRoleMembersRequest.newBuilder()
                                        .setName(role)
                                        .addAllAdded(members)
                                        .build())
                        .join());
        Stream.of(
                        Quota.newBuilder().setPrincipal("User:*").setConsumeBytesPerSecond(50 << 20),
                        Quota.newBuilder()
                                .setPrincipal("User:ann")
                                .setProduceBytesPerSecond(10 << 20)
                                .setControllerMutationRate(5),
                        Quota.newBuilder().setClientId("<b>ü</b>").setRequestPercentage(25))
                .forEach(quota -> node.security
                        .call(
                                getSetQuotaMethod(),
                                SetQuotaRequest.newBuilder().setQuota(quota).build())
                        .join());

        browser.click("Roles").sees("analysts Group:<b>ü</b> User:ann", "operators Group:platform-team");
        assertThat(browser.script("return document.querySelectorAll('main b').length"))
                .isEqualTo("0");
        browser.looksRight("roles");
        browser.click("Quotas")
                .sees(
                        "each user (default) any client id none 50 MiB/s",
                        "User:ann any client id 10 MiB/s",
                        "any user <b>ü</b> none none 25% of a thread");
        assertThat(browser.script("return document.querySelectorAll('main b').length"))
                .isEqualTo("0");
        browser.looksRight("quotas");
        browser.click("Users").sees("ann analysts Show ACLs");
    }

    @Test
    void shouldBelieveCertificatesOfItsOwnAuthorityOnly(@TempDir Path directory) throws Exception {
        try (SecureNode node = new SecureNode(directory)) {
            assertThat(whoIs(node, node.certificates.issue(Certificates.client("ann"))))
                    .containsPattern("User:CN.+ann")
                    .endsWith("200");
            assertThat(whoIs(node, new Certificates(directory.resolve("theirs")).issue(Certificates.client("ann"))))
                    .endsWith("401");
            assertThat(ask(node, "ListTopics")).endsWith("401");
            assertThat(ask(node, "ListTopics", "-H", "Authorization: Bearer " + SecureNode.HTTP_TOKEN))
                    .doesNotEndWith("200");
            assertThat(ask(node, "ListTopics", "-H", "Authorization: " + SecureNode.basic("admin")))
                    .endsWith("200");
        }
    }

    @Test
    void shouldLogInABrowserByItsCertificateUntilThatIsRevoked(@TempDir Path directory) throws Exception {
        try (SecureNode node = new SecureNode(directory)) {
            node.userWithTopic("ann");
            node.topic("salaries");
            var issued = node.certificates.issue(Certificates.client("mapped-ann"));
            try (Browser browser = Browser.showing(issued.certificate(), issued.key(), directory.resolve("home"))) {
                assertThat(browser.open("https://127.0.0.1:" + node.files.httpPort())
                                .sees("User:ann", "Topics: 1"))
                        .doesNotContain("Password", "Log out", "salaries");

                node.revoke(issued.serial());

                browser.sees("revoked");
            }
        }
    }

    private static String whoIs(SecureNode node, Certificates.Issued shown) throws IOException {
        return ask(
                node,
                "WhoAmI",
                "--cert",
                shown.certificate().toString(),
                "--key",
                shown.key().toString());
    }

    private static String ask(SecureNode node, String method, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Commands.assumed("curl"),
                "-sS",
                "--noproxy",
                "*",
                "-w%{http_code}",
                "-d{}",
                "--cacert",
                node.certificates.ca().toString()));
        command.addAll(List.of(options));
        command.add("https://127.0.0.1:" + node.files.httpPort() + "/console/api/" + method);
        return Commands.run(command);
    }
}
