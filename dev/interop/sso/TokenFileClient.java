// SPDX-License-Identifier: Apache-2.0
import io.varve.client.Credentials;
import io.varve.client.NewTopic;
import io.varve.client.ProducerRecord;
import io.varve.client.Secret;
import io.varve.client.Serde;
import io.varve.client.Tls;
import io.varve.client.VarveClient;
import java.nio.file.Path;

/**
 * The Java client in dev/interop/sso-providers. Arguments: the node, its CA, the token's file and a topic. It writes records until one fails, and after
 * each prints a denial, which names the principal of its current token.
 */
final class TokenFileClient {
    public static void main(String[] args) throws InterruptedException {
        try (VarveClient client = VarveClient.builder()
                .bootstrap(args[0])
                .tls(Tls.trust(Path.of(args[1])))
                .credentials(Credentials.accessToken(Secret.file(Path.of(args[2]))))
                .build()) {
            var producer = client.producer(Serde.string(), Serde.string()).build();
            while (true) {
                producer.sendSync(ProducerRecord.of(args[3], "k", "v"));
                System.out.println("written; " + client.admin().createTopic(NewTopic.of("forbidden", 1, 1)).handle((created, denial) -> denial).join());
                Thread.sleep(500);
            }
        }
    }
}
