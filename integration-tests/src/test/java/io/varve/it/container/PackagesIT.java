// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.Commands;
import io.varve.it.process.NodeProcess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.testcontainers.containers.Container.ExecResult;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.utility.MountableFile;

/** What the documentation says of packages, on a machine that has Java and nothing else. */
@EnabledIf(value = "io.varve.it.container.ContainerEngine#isThere", disabledReason = ContainerEngine.MISSING)
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("release")
class PackagesIT {
    /** Kept by a node of version 0.1.0 ({@code varve local up --nodes 1}), with the records 1 to 1000 in the topic old. */
    private static final String DATA = "data-0.1.0.tar.gz";

    private static final String WITHOUT_SYSTEMD = """
            export VARVE_ARCHIVES=/nonexistent # Only the other test needs start-up caches, which take a minute to create.
            service() {
              su -s /bin/bash varve -c 'varve node format --config /etc/varve/node.yaml --ignore-formatted &&
                exec varve node run --config /etc/varve/node.yaml' >/tmp/node.log 2>&1 &
              timeout 240 bash -c 'until varve cluster health; do sleep 0.5; done' || { cat /tmp/node.log; exit 1; }
            }
            stop() { node=$(cat /var/lib/varve/.lock) && kill $node && tail --pid=$node -f /dev/null; }
            """;

    private final GenericContainer<?> machine = new GenericContainer<>(ContainerEngine.baseImage());

    @BeforeEach
    void start() {
        machine.withCommand("sleep", "infinity")
                .withEnv("VARVE_JAVA_OPTS", NodeProcess.C1_ONLY)
                // The training of the caches has a time limit, and competes with the containers of other tests.
                .withCreateContainerCmdModifier(create -> create.getHostConfig().withCpuShares(8 * 1024))
                .withCopyFileToContainer(
                        MountableFile.forHostPath(ComposeProject.SOURCES.resolve("distribution/target/packages")),
                        "/packages")
                .withCopyFileToContainer(MountableFile.forClasspathResource(DATA), "/data.tar.gz")
                .start();
    }

    @AfterEach
    void stop() {
        machine.stop();
    }

    @Test
    void shouldRunFromAnArchiveThatNobodyMayWriteTo() throws Exception {
        run("""
                cd /packages && sha256sum --quiet -c SHA256SUMS
                mkdir '/opt/two words' && tar xzf varve-*.tar.gz -C '/opt/two words'
                ln -s '/opt/two words/'varve-*/bin/varve /usr/local/bin/varve
                useradd -m somebody
                """);

        assertThat(runAsSomebody("varve local up && varve topic create new -r 3 && varve produce new hello"))
                .contains("offset 0");
        assertThat(runAsSomebody("varve consume new && varve local down")).startsWith("hello\n");

        runAsSomebody("test -d .local/share/varve/node-3");
        // The training has its own time limits, and renames or removes its directory when it ends.
        runAsSomebody("while test -d .cache/varve/classes-*.new; do sleep 0.5; done");
        runAsSomebody("ls .cache/varve/classes-*/node-*.aot");
        runAsSomebody("tar xzf /data.tar.gz && varve local up --dir old");
        assertThat(runAsSomebody("varve consume old -b localhost:7171 | sort -n | tr '\\n' ' ' | sha256sum"))
                .isEqualTo(run("seq 1000 | tr '\\n' ' ' | sha256sum"));
    }

    @Test
    void shouldShipComposeInTheArchiveAndTheManualAndThePublicProtocolInBothPackages() throws Exception {
        List<String> archive = run("tar tzf /packages/varve-*.tar.gz | cut -d / -f 2- | grep '[^/]$'")
                .lines()
                .toList();
        List<String> debian =
                run("dpkg-deb -x /packages/varve_*.deb /tmp/deb && cd /tmp/deb/usr/share/varve && find * -type f")
                        .lines()
                        .toList();

        assertThat(archive)
                .contains("README.md", "Dockerfile", ".dockerignore", ".env", "compose-features")
                .contains("deploy/prometheus/prometheus-secure.yaml")
                .containsAll(sources("docker-compose*.yml"))
                .noneMatch(file -> file.startsWith("secrets/"));
        assertThat(archive)
                .filteredOn(file -> file.startsWith("examples/"))
                .containsExactlyInAnyOrderElementsOf(sources("examples/grpc"));
        List<String> protocol = sources("proto/src/main/proto/varve/v1").stream()
                .map(file -> file.replace("src/main/proto/", ""))
                .toList();
        for (List<String> files : List.of(archive, debian)) {
            assertThat(files)
                    .filteredOn(file -> file.startsWith("proto/"))
                    .isNotEmpty()
                    .containsExactlyInAnyOrderElementsOf(protocol);
            assertThat(files)
                    .containsAll(sources("docs"))
                    .contains("deploy/prometheus/alarms.yaml", "deploy/grafana/boards/varve.json");
        }
    }

    @Test
    void shouldKeepRecordsAndHideSettingsWhenThePackageIsReplacedOrPurged() throws Exception {
        run(WITHOUT_SYSTEMD + """
                dpkg --force-depends -i /packages/varve_*.deb
                [ "$(stat -c '%U %a' /var/lib/varve)" = 'varve 700' ]
                [ "$(stat -c '%U:%G %a' /etc/varve/node.yaml)" = 'root:varve 640' ]
                echo '# mine' >>/etc/varve/node.yaml
                chown root:root /etc/varve/node.yaml && chmod 644 /etc/varve/node.yaml
                service
                varve topic create kept && varve produce kept hello
                stop
                """);

        run(WITHOUT_SYSTEMD + """
                dpkg-deb -R /packages/varve_*.deb /tmp/next
                sed -i 's/^Version: .*/Version: 99/' /tmp/next/DEBIAN/control
                dpkg-deb -Znone -b /tmp/next /tmp/next.deb && dpkg --force-depends -i /tmp/next.deb
                grep -q '# mine' /etc/varve/node.yaml
                [ "$(stat -c '%U:%G %a' /etc/varve/node.yaml)" = 'root:varve 640' ]
                service
                [ "$(varve consume kept)" = hello ]
                stop
                """);

        run(
                "dpkg -r varve && [ ! -e /usr/bin/varve ] && [ -e /var/lib/varve/meta.properties ] && [ -e /etc/varve/node.yaml ]");
        run(
                "dpkg -P varve | grep 'records in /var/lib/varve are kept' && [ -e /var/lib/varve/meta.properties ] && [ ! -e /etc/varve ]");
    }

    private static List<String> sources(String... pathspecs) throws IOException {
        List<String> command = new ArrayList<>(List.of("git", "-C", ComposeProject.SOURCES.toString(), "ls-files"));
        command.addAll(List.of(pathspecs));
        return Commands.run(command).lines().toList();
    }

    private String runAsSomebody(String script) throws IOException, InterruptedException {
        return run("su somebody -c \"$(cat <<'END'\ncd && " + script + "\nEND\n)\"");
    }

    /** Returns what it wrote to standard output. */
    private String run(String script) throws IOException, InterruptedException {
        ExecResult ended = machine.execInContainer("bash", "-ec", script);
        assertThat(ended.getExitCode())
                .as(() -> script + ended.getStdout() + ended.getStderr())
                .isZero();
        return ended.getStdout();
    }
}
