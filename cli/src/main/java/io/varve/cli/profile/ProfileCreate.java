// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.profile;

import io.varve.cli.CommandFailure;
import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.client.VarveClient;
import io.varve.proto.SecretFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "create", description = "Make a profile. It keeps the names of the files, not what is in them.")
final class ProfileCreate implements Callable<Integer> {

    private final Console console;

    @Parameters(paramLabel = "NAME", description = "Of the profile.")
    private String name = "";

    @Option(
            names = {"-b", "--bootstrap"},
            required = true,
            paramLabel = "HOST:PORT[,...]",
            description = "A node of the cluster, or several.")
    private String bootstrap = "";

    @Option(names = "--user", paramLabel = "NAME", description = "Who you are there.")
    private String user = "";

    @Option(names = "--ca", paramLabel = "FILE", description = "The cluster's ca.crt.")
    private @Nullable Path authorities;

    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            description = "Its first line is the password (default: a prompt each time).")
    private @Nullable Path password;

    @Option(names = "--cert", paramLabel = "FILE", description = "Your certificate, in place of --user.")
    private @Nullable Path certificate;

    @Option(
            names = {"--cert-key", "--key"},
            paramLabel = "FILE",
            description = "Its key.")
    private @Nullable Path key;

    ProfileCreate(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        Profiles profiles = new Profiles(console);
        if (profiles.has(name)) {
            throw new CommandFailure(
                    ExitStatus.CONFLICT,
                    "DUPLICATE_RESOURCE",
                    "there is a profile " + name + " already",
                    "varve profile delete " + name + " makes room");
        }
        if (password != null && user.isEmpty()) {
            throw CommandFailure.usage("--password-file is given, but not whose it is", "add --user NAME");
        }
        // What every later command would find wrong.
        var unused = ConnectionOptions.tls(
                Optional.ofNullable(authorities), Optional.ofNullable(certificate), Optional.ofNullable(key));
        try {
            VarveClient.builder().bootstrap(bootstrap);
            Optional.ofNullable(password).ifPresent(SecretFile::firstLine);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()), "see varve profile create --help");
        }
        profiles.put(
                name,
                new Profile(bootstrap, whole(authorities), user, whole(password), whole(certificate), whole(key)));
        console.println("made " + name + ": --profile " + name + " takes it for one command, varve profile use " + name
                + " for all");
        return ExitStatus.OK.code();
    }

    private static String whole(@Nullable Path file) {
        return file == null ? "" : file.toAbsolutePath().normalize().toString();
    }
}
