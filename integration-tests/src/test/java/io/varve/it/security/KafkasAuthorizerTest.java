// SPDX-License-Identifier: Apache-2.0
package io.varve.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.AclIndex;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.SecurityImage;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.junit.jupiter.api.Test;

/** Rules mean here what they mean in Kafka. */
class KafkasAuthorizerTest {

    private static final List<String> NAMES = List.of("a", "ab", "abc", "b", "*");
    private static final List<String> USERS = List.of("x", "y", "*");
    private static final List<String> HOSTS = List.of("127.0.0.1", "127.0.0.2", "*");
    private static final List<String> KINDS = List.of("TOPIC", "GROUP");
    private static final List<String> OPERATIONS = List.of(
            "READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS", "ALL");

    private static String any(Random random, List<String> of) {
        return of.get(random.nextInt(of.size()));
    }

    /** But for the last, which stands for all. */
    private static String one(Random random, List<String> of) {
        return any(random, of.subList(0, of.size() - 1));
    }

    @Test
    void shouldDecideAsItsStandardAuthorizerDoes() throws Exception {
        int allowed = 0;
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            try (StandardAuthorizer kafka = new StandardAuthorizer();
                    Metrics metrics = new Metrics()) {
                kafka.configure(Map.of());
                kafka.withPluginMetrics(new PluginMetricsImpl(metrics, Map.of()));
                kafka.completeInitialLoad();
                AclIndex ours = new AclIndex(sameRules(random, kafka));
                for (int i = 0; i < 50; i++) {
                    String user = one(random, USERS);
                    String host = one(random, HOSTS);
                    String kind = any(random, KINDS);
                    String name = one(random, NAMES);
                    String operation = one(random, OPERATIONS);
                    var context = new RequestContext(
                            new RequestHeader(ApiKeys.METADATA, (short) 0, "", 0),
                            "",
                            InetAddress.getByName(host),
                            new KafkaPrincipal("User", user),
                            new ListenerName("l"),
                            SecurityProtocol.SSL,
                            ClientInformation.EMPTY,
                            false);
                    var action = new Action(
                            AclOperation.valueOf(operation),
                            new ResourcePattern(ResourceType.valueOf(kind), name, PatternType.LITERAL),
                            1,
                            false,
                            false);
                    boolean expected = kafka.authorize(context, List.of(action)).get(0) == AuthorizationResult.ALLOWED;
                    assertThat(ours.decide(
                                            new ClientPrincipal(ClientPrincipal.USER + user, host),
                                            Operation.valueOf("OPERATION_" + operation),
                                            Resource.valueOf("RESOURCE_" + kind),
                                            name)
                                    .isAllowed())
                            .as("seed %d: %s from %s, %s", seed, user, host, action)
                            .isEqualTo(expected);
                    allowed += expected ? 1 : 0;
                }
            }
        }
        assertThat(allowed).as("of 15,000").isBetween(1_500, 13_500);
    }

    private static SecurityImage sameRules(Random random, StandardAuthorizer kafka) {
        SecurityImage image = SecurityImage.EMPTY;
        for (int i = random.nextInt(40); i >= 0; i--) {
            boolean isPrefix = random.nextInt(3) == 0;
            String kind = any(random, KINDS);
            String operation = any(random, OPERATIONS);
            var rule = new AclEntry(
                    ClientPrincipal.USER + any(random, USERS),
                    any(random, HOSTS),
                    Resource.valueOf("RESOURCE_" + kind),
                    isPrefix ? one(random, NAMES) : any(random, NAMES),
                    isPrefix,
                    Operation.valueOf("OPERATION_" + operation),
                    random.nextInt(4) > 0);
            if (!image.rules().contains(rule)) {
                image = image.plus(rule);
                kafka.addAcl(
                        new Uuid(1, i),
                        new StandardAcl(
                                ResourceType.valueOf(kind),
                                rule.name(),
                                isPrefix ? PatternType.PREFIXED : PatternType.LITERAL,
                                rule.principal(),
                                rule.host(),
                                AclOperation.valueOf(operation),
                                rule.allows() ? AclPermissionType.ALLOW : AclPermissionType.DENY));
            }
        }
        return image;
    }
}
