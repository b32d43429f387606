// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.varve.broker.security.Secrets;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.command.CommandBody.SetAccessMode;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.config.ConfigException;
import io.varve.node.config.ConfigReaderTest;
import io.varve.node.config.NodeConfig;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InitialSecurityTest {

    private static final String OPEN_LISTENER = "listeners: old=127.0.0.1:7171?tls=off&auth=none";

    /** @param cluster new, used, or the mode that an operator has chosen */
    private static MetadataImage image(int level, String cluster) {
        SecurityImage security = cluster.equals("new")
                ? SecurityImage.EMPTY
                : SecurityImage.EMPTY.plus(new UserImage("ann", true, List.of(), 1));
        if (!List.of("new", "used").contains(cluster)) {
            security = security.with(AccessMode.valueOf(cluster), Secrets.draw());
        }
        MetadataImage none = MetadataImage.EMPTY;
        return new MetadataImage(
                1,
                1,
                level,
                none.controller(),
                none.brokers(),
                none.topics(),
                none.remote(),
                0,
                none.requests(),
                security,
                none.groupConfigs(),
                none.mqttRoutes(),
                none.entityConfigs(),
                none.links());
    }

    private static NodeConfig config(String settings) throws ConfigException {
        return ConfigReaderTest.read(ConfigReaderTest.MINIMAL
                + settings.replace("OLD", OPEN_LISTENER).replace("; ", "\n"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            used | security: on                                 | ENFORCE | ''
            new  | security: on; OLD                            | ENFORCE | ''
            used | security: on; OLD                            | none    | old
            used | security: on; OLD; acl.initial.mode: enforce | ENFORCE | ''
            used | security: on; acl.initial.mode: off          | OFF     | ''
            OFF  | security: on                                 | none    | ''
            used | security: open; acl.initial.mode: enforce    | none    | ''
            """)
    void shouldEnforceAclsUnlessAnOperatorHasChosenOtherwise(
            String cluster, String settings, String stored, String exempt) throws ConfigException {
        MetadataImage image = image(15, cluster);

        var initial = new InitialSecurity(config(settings), image);

        assertThat(initial.next(image.security())
                        .map(command -> ((SetAccessMode) command).mode().name())
                        .orElse("none"))
                .isEqualTo(stored);
        assertThat(String.join(",", initial.openListeners())).isEqualTo(exempt);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            14 | used | security: on                            | true
            14 | used | security: on; OLD                       | true
            14 | used | security: on; acl.initial.mode: observe | false
            14 | OFF  | security: on                            | false
            14 | used | security: open                          | false
            15 | used | security: on                            | false
            14 | new  | security: on                            | false
            """)
    void shouldAskBeforeItChangesTheAccessToAnUpgradedCluster(int level, String cluster, String settings, boolean asks)
            throws ConfigException {
        NodeConfig config = config(settings);

        Throwable refusal = catchThrowable(() -> InitialSecurity.requireChosenMode(config, image(level, cluster)));

        assertThat(refusal instanceof StartFailure).isEqualTo(asks);
    }
}
