// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import io.varve.cli.local.LocalNodes;
import io.varve.cli.local.LocalSecurity;
import io.varve.cli.profile.Profile;
import io.varve.cli.profile.Profiles;
import io.varve.client.Tls;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.TlsProblem;
import io.varve.proto.UserPath;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that select a cluster and connect to it. Confined to the thread of the command. */
public final class ConnectionOptions implements ConnectionMixin {
    /** The ports of a single node, and of the other two nodes of docker-compose.yml. */
    private static final List<Integer> DEFAULT_PORTS = List.of(7171, 7271, 7371);

    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

    @Option(
            names = {"-b", "--bootstrap"},
            paramLabel = "HOST:PORT[,...]",
            description = "The address of one or more nodes (default: VARVE_BOOTSTRAP, then the profile's address,"
                    + " then the running local cluster, then localhost:7171, 7271 or 7371).")
    private @Nullable String bootstrap;

    private @Nullable String found;

    @Option(
            names = "--ca",
            paramLabel = "FILE",
            description = "Connect with TLS, and trust the CA certificate in this PEM file (default: VARVE_CA).")
    private @Nullable Path caFile;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = Units.Time.class,
            description =
                    "How long to wait for a response, such as 10s or 5m (default: VARVE_TIMEOUT, then 60s; less if no node is listening).")
    private @Nullable Duration timeout;

    @Option(
            names = "--profile",
            paramLabel = "NAME",
            description =
                    "Use the address and credentials of this profile (default: VARVE_PROFILE, then the profile in use).")
    private @Nullable String profile;

    @Mixin
    private LoginOptions login = new LoginOptions(this::isGiven);

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    /**
     * Returns the bootstrap addresses from the first source that has any: the command's {@code -b}, a {@code -b} before the command, {@code --owner},
     * an explicitly named profile, VARVE_BOOTSTRAP, the profile in use, the running nodes of the default local cluster, and the default ports.
     */
    public String bootstrap(Console console) {
        return Optional.ofNullable(bootstrap)
                .or(this::beforeCommand)
                .or(() -> login.ownersAddress(console))
                .or(() -> variable(console, "VARVE_BOOTSTRAP"))
                .or(() -> Profile.given(profile(console).bootstrap()))
                .or(() -> LocalNodes.bootstrap(LocalNodes.DEFAULT_DIRECTORY))
                .orElseGet(() -> defaultBootstrap(console));
    }

    /** Prints a note when it uses ports other than the first, because they may belong to another cluster. */
    private String defaultBootstrap(Console console) {
        if (found == null) {
            found = Reachability.localBootstrap(DEFAULT_PORTS);
            String first = "localhost:" + DEFAULT_PORTS.get(0);
            if (!found.equals(first)) {
                console.note("nothing listens at " + first + ", so this command uses " + found);
            }
        }
        return found;
    }

    private boolean isGiven(String option) {
        return option.equals("--profile")
                ? profile != null
                : bootstrap != null || beforeCommand().isPresent();
    }

    private Optional<String> beforeCommand() {
        return command != null && command.root().userObject() instanceof VarveCommand root
                ? root.bootstrap()
                : Optional.empty();
    }

    /** Reads an environment variable, unless a profile is named explicitly: a leftover variable may belong to another cluster. */
    private Optional<String> variable(Console console, String name) {
        return profile == null && console.variable("VARVE_PROFILE").isEmpty()
                ? console.variable(name)
                : Optional.empty();
    }

    /** Returns the profile to use. An explicit address disables the default profile, so that its credentials never go to another cluster. */
    private Profile profile(Console console) {
        Profiles all = new Profiles(console);
        Optional<String> named = Optional.ofNullable(profile).or(() -> console.variable("VARVE_PROFILE"));
        if (login.ownersAddress(console).isPresent()) {
            return Profile.NONE;
        }
        if (named.isPresent()) {
            return all.get(named.get());
        }
        if (bootstrap != null
                || beforeCommand().or(() -> console.variable("VARVE_BOOTSTRAP")).isPresent()) {
            return Profile.NONE;
        }
        LocalSecurity local = LocalSecurity.in(LocalNodes.DEFAULT_DIRECTORY);
        return all.inUse()
                .map(all::get)
                .or(() -> local.isOn()
                        ? LocalNodes.bootstrap(LocalNodes.DEFAULT_DIRECTORY).map(local::profile)
                        : Optional.empty())
                .orElse(Profile.NONE);
    }

    private void secure(VarveClient.Builder builder, Console console) {
        Profile stored = profile(console);
        Function<String, Optional<String>> variables = name -> variable(console, name);
        Profile identity = login.identity(stored, variables, console);
        Optional<Path> trusted = Optional.ofNullable(caFile)
                .or(() -> login.ownersAddress(console).isPresent()
                        ? login.ownersCaFile(console)
                        : variables
                                .apply("VARVE_CA")
                                .or(() -> Profile.given(stored.ca()))
                                .map(text -> UserPath.of(text, console.environment())));
        tls(
                        trusted,
                        Profile.given(identity.cert()).map(Path::of),
                        Profile.given(identity.key()).map(Path::of))
                .ifPresent(builder::tls);
        login.credentials(identity, console).ifPresent(builder::credentials);
    }

    /** Returns the request timeout. */
    public Duration timeout(Console console) {
        return Optional.ofNullable(timeout)
                .or(() -> TimeoutVariable.ofEnvironment(console))
                .orElse(DEFAULT_TIMEOUT);
    }

    /** Returns a new client once a node has responded to it. */
    public VarveClient client(Console console) {
        return client(console, "");
    }

    /** As {@link #client(Console)}, for a client in this rack. */
    public VarveClient client(Console console, String rack) {
        VarveClient client;
        boolean isAddressRead = false;
        try {
            VarveClient.Builder builder = VarveClient.builder()
                    .bootstrap(bootstrap(console))
                    .clientId("varve-cli")
                    .rack(rack)
                    .requestTimeout(timeout(console));
            isAddressRead = true;
            secure(builder, console);
            client = builder.build();
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(
                    String.valueOf(e.getMessage()),
                    isAddressRead
                            ? "add --ca FILE when you use --user or --oidc-client-id"
                            : "check the address in -b or VARVE_BOOTSTRAP");
        }
        try {
            findNode(client, console);
            return client;
        } catch (RuntimeException e) {
            client.close();
            throw e;
        }
    }

    /** Loads the TLS configuration from PEM files. Returns empty if no file is given. */
    public static Optional<Tls> tls(Optional<Path> trusted, Optional<Path> certificate, Optional<Path> key) {
        if (certificate.isPresent() != key.isPresent() || (certificate.isPresent() && trusted.isEmpty())) {
            throw CommandFailure.usage(
                    "authentication with a client certificate needs all of --cert, --cert-key and --ca",
                    "create the three files with varve cert client NAME");
        }
        try {
            return trusted.map(ca -> (certificate.isEmpty()
                            ? Tls.trust(ca)
                            : Tls.fromPem(ca, certificate.get(), key.orElseThrow()))
                    .reload());
        } catch (IllegalArgumentException e) {
            Optional<TlsProblem> problem = TlsProblem.of(e);
            if (problem.isPresent()) {
                throw CommandFailure.usage(
                        problem.get().message(), problem.get().hint());
            }
            throw CommandFailure.usage(
                    String.valueOf(e.getMessage()),
                    certificate.isPresent()
                            ? "create the files for --cert, --cert-key and --ca with varve cert client NAME"
                            : "set --ca or VARVE_CA to the cluster's ca.crt, which comes from varve cert ca or from your own CA");
        }
    }

    private void findNode(VarveClient client, Console console) {
        String addresses = bootstrap(console);
        boolean hasExplicitTimeout =
                timeout != null || TimeoutVariable.ofEnvironment(console).isPresent();
        CompletableFuture<?> answer = client.admin().serverInfo();
        CompletableFuture<String> unreachable =
                hasExplicitTimeout ? new CompletableFuture<>() : Reachability.watch(addresses, answer::isDone);
        try (WaitIndicator wait = waitFor("a response from " + addresses, console)) {
            wait.join(answer, () -> {
                if (unreachable.isDone()) {
                    throw noNodeRunning(addresses, unreachable.join());
                }
            });
        }
    }

    private static CommandFailure noNodeRunning(String addresses, String why) {
        return new CommandFailure(
                ExitStatus.UNAVAILABLE,
                "NETWORK_EXCEPTION",
                "no node is running at " + addresses + ": " + why,
                LocalNodes.isStopped(LocalNodes.DEFAULT_DIRECTORY)
                        ? "restart the cluster in " + LocalNodes.DEFAULT_DIRECTORY + " with varve local up"
                        : "start a local cluster with varve local up, or select another cluster with -b or VARVE_BOOTSTRAP");
    }

    /** Runs a blocking call on another thread, while this thread shows a wait indicator. */
    public <T> T ask(Console console, Supplier<T> call) {
        try (WaitIndicator wait = waitFor("the response", console)) {
            return wait.join(CompletableFuture.supplyAsync(call));
        }
    }

    /** @param what the awaited event, which is printed after "waiting for" */
    public WaitIndicator waitFor(String what, Console console) {
        OptionSpec output = command == null ? null : command.findOption("--output");
        boolean json = output != null && "json".equalsIgnoreCase(String.valueOf((Object) output.getValue()));
        return new WaitIndicator(console, what, timeout(console), json);
    }
}
