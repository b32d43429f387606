// SPDX-License-Identifier: Apache-2.0
package io.varve.testcontainers;

import com.github.dockerjava.api.command.InspectContainerResponse;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.utility.DockerImageName;

/**
 * A Testcontainers container that runs a single node for Varve and Kafka clients. Other containers on the same network
 * reach the node under its last network alias, on port 9171 for gRPC, port 9094 for the Kafka protocol, port 8081
 * for the schema registry and port 8082 for the HTTP API.
 */
public class VarveContainer extends GenericContainer<VarveContainer> {
    private static final int GRPC = 7171;
    private static final int KAFKA = 9092;
    private static final int HTTP = 7180;
    private static final int SCHEMAS = 8081;
    private static final int HTTP_API = 8082;
    private static final String LISTENERS = "/tmp/listeners";

    /**
     * Creates a container from an image name.
     *
     * @param image an image built from Varve's Dockerfile
     */
    public VarveContainer(String image) {
        this(DockerImageName.parse(image));
    }

    /**
     * Creates a container from a parsed image name.
     *
     * @param image an image built from Varve's Dockerfile
     */
    public VarveContainer(DockerImageName image) {
        super(image);
        withExposedPorts(GRPC, KAFKA, HTTP, SCHEMAS, HTTP_API);
        // An older image ignores these variables, but would refuse the listeners in its list.
        withEnv("VARVE_SCHEMA_REGISTRY_BIND", "0.0.0.0:" + SCHEMAS);
        withEnv("VARVE_HTTP_API_BIND", "0.0.0.0:" + HTTP_API);
        withEnv("VARVE_BOOTSTRAP", "localhost:9171"); // for commands inside
        withSetting("disk.watermark.soft.bytes", "0");
        withSetting("disk.watermark.hard.bytes", "0");
        // A node tells clients where it is, and that is known only when the container runs.
        withCreateContainerCmdModifier(create -> create.withEntrypoint(
                "bash",
                "-c",
                "until read -r VARVE_NODE_LISTENERS 2>/dev/null <" + LISTENERS
                        + "; do sleep 0.05; done; exec /opt/varve/container/entrypoint"));
        waitingFor(Wait.forHttp("/health/ready").forPort(HTTP).withStartupTimeout(Duration.ofMinutes(2)));
    }

    /**
     * Sets a node setting. Call this before the container starts. The command {@code varve node settings} lists all
     * settings.
     */
    public final VarveContainer withSetting(String key, String value) {
        return withEnv("VARVE_NODE_" + key.toUpperCase(Locale.ROOT).replace('.', '_'), value);
    }

    /** Returns the bootstrap address for Varve clients on the host. The container must be running. */
    public String getBootstrap() {
        return getHost() + ":" + getMappedPort(GRPC);
    }

    /** Returns the {@code bootstrap.servers} address for Kafka clients on the host. The container must be running. */
    public String getKafkaBootstrap() {
        return getHost() + ":" + getMappedPort(KAFKA);
    }

    /** Returns the {@code schema.registry.url} for serializers on the host. The container must be running. */
    public String getSchemaRegistryUrl() {
        return "http://" + getHost() + ":" + getMappedPort(SCHEMAS);
    }

    /** Returns the URL of the HTTP API for clients on the host, without a path. The container must be running. */
    public String getHttpUrl() {
        return "http://" + getHost() + ":" + getMappedPort(HTTP_API);
    }

    @Override
    protected void containerIsStarting(InspectContainerResponse container) {
        List<String> aliases = getNetworkAliases();
        String name = getNetwork() == null || aliases.isEmpty()
                ? container.getConfig().getHostName()
                : aliases.get(aliases.size() - 1);
        String listeners = String.join(
                ",",
                "network=0.0.0.0:9171@" + name + ":9171",
                "kafka-network:kafka=0.0.0.0:9094@" + name + ":9094",
                "host=0.0.0.0:" + GRPC + "@" + getBootstrap(),
                "kafka:kafka=0.0.0.0:" + KAFKA + "@" + getKafkaBootstrap());
        copyFileToContainer(Transferable.of(listeners + "\n"), LISTENERS);
    }
}
