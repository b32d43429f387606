// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.NodeFiles;
import io.varve.it.process.NodeProcess;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node gets {@code security: on} after it has stored a topic, and no operator chooses an ACL mode. */
@Timeout(400)
class SecuredLaterIT {

    private static final int DENIED = 5;

    @Test
    void shouldEnforceAclsButKeepTheClientsOfAnOpenListener(@TempDir Path directory) throws IOException {
        NodeFiles open = NodeFiles.in(directory, directory.resolve("data"));
        String secureAddress = "localhost:" + Ports.run(1);
        Varve tools = Varve.in(directory).inProcess();
        Varve anybody = tools.with("VARVE_BOOTSTRAP", open.bootstrap());
        Varve owner = tools.with("VARVE_OWNER", open.dataDirectory().toString());
        Varve annAtOld = anybody.with("VARVE_USER", "ann").with("VARVE_PASSWORD", "pw");
        Path certs = directory.resolve("certs");
        Varve ann = annAtOld.with("VARVE_BOOTSTRAP", secureAddress)
                .with("VARVE_CA", certs.resolve("ca.crt").toString());
        tools.ok("cert", "ca", "--dir", certs.toString());
        tools.ok("cert", "node", "1", "--names", "localhost,127.0.0.1", "--dir", certs.toString());
        NodeFiles secure = open.with("security", "on").with("tls.directory", certs.resolve("node-1"));
        NodeProcess.format(open);
        try (NodeProcess node = NodeProcess.start(open)) {
            anybody.ok("topic", "create", "orders");
            owner.with("VARVE_NEW_PASSWORD", "pw").ok("user", "create", "ann");
            node.stop();
        }

        String both = "secure=%s,public=%s?tls=off&auth=none".formatted(secureAddress, open.bootstrap());
        try (NodeProcess node =
                NodeProcess.start(secure.with("peer.tls", "mixed").with("listeners", both))) {
            anybody.ok("produce", "orders", "one");
            assertThat(annAtOld.text("consume", "orders")).contains("one");
            assertThat(ann.run("consume", "orders").exitCode()).isEqualTo(DENIED);
            assertThat(owner.text("acl", "mode")).contains("none chosen", "(public)");
            assertThat(owner.text("acl", "denied")).contains("ANONYMOUS");
            assertThat(owner.text("cluster", "health")).contains("UNPROTECTED");
            node.stop();
        }

        try (NodeProcess node = NodeProcess.start(secure.with("listeners", "secure=" + secureAddress))) {
            assertThat(ann.run("consume", "orders").exitCode()).isEqualTo(DENIED);
            assertThat(ann.run("topic", "delete", "orders", "-y").exitCode()).isEqualTo(DENIED);
            assertThat(owner.text("acl", "mode")).startsWith("enforce");
            node.stop();
        }
    }
}
