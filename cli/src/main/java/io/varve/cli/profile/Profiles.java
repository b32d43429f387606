// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.profile;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.InputFile;
import io.varve.cli.WholeFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/** Stores the user's profiles. Each has its own file, so that concurrent changes to different profiles do not conflict. Stateless. */
public final class Profiles {

    private static final String EXTENSION = ".json";

    private final Path directory;

    public Profiles(Console console) {
        this.directory = console.variable("XDG_CONFIG_HOME")
                .map(Path::of)
                .orElseGet(() -> Path.of(console.variable("HOME").orElse(System.getProperty("user.home")), ".config"))
                .resolve("varve/profiles");
    }

    private Path file(String name) {
        if (!name.matches("[\\p{L}\\d][\\p{L}\\d._-]{0,63}")) {
            throw CommandFailure.usage(
                    "\"" + name + "\" is not a valid profile name",
                    "use up to 64 letters, digits and . _ -, beginning with a letter or digit");
        }
        return directory.resolve(name + EXTENSION);
    }

    public boolean has(String name) {
        return Files.exists(file(name));
    }

    public Profile get(String name) {
        if (!has(name)) {
            throw missing(name);
        }
        try {
            return parse(InputFile.readUtf8(file(name)));
        } catch (IOException e) {
            throw CommandFailure.usage(
                    file(name) + " cannot be read as a profile: "
                            + String.valueOf(e.getMessage()).lines().findFirst().orElse(""),
                    "fix the file, or delete it with varve profile delete " + name);
        }
    }

    private static Profile parse(String text) throws IOException {
        try (JsonParser json = new ObjectMapper().createParser(text.toCharArray())) {
            Profile profile = json.readValueAs(Profile.class);
            OptionalInt more =
                    InputFile.moreJson(text, (int) json.currentLocation().getCharOffset());
            if (more.isPresent()) {
                throw new IOException("line " + InputFile.lineAt(text, more.getAsInt())
                        + " has more JSON after the end of the profile");
            }
            if (profile == null) {
                throw new IOException("it is not a JSON object");
            }
            return profile;
        }
    }

    private static CommandFailure missing(String name) {
        return CommandFailure.notFound("there is no profile " + name, "list the profiles with varve profile list");
    }

    public List<String> names() throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(EXTENSION))
                    .map(name -> name.substring(0, name.length() - EXTENSION.length()))
                    .sorted()
                    .toList();
        }
    }

    public void put(String name, Profile profile) throws IOException {
        Path file = file(name);
        Files.createDirectories(directory);
        WholeFile.write(
                file, new ObjectMapper().writerWithDefaultPrettyPrinter().writeValueAsString(profile));
    }

    public void delete(String name) throws IOException {
        if (!Files.deleteIfExists(file(name))) {
            throw missing(name);
        }
        if (inUse().filter(name::equals).isPresent()) {
            useNone();
        }
    }

    /** Returns the name of the default profile, which applies to commands that select no cluster. */
    public Optional<String> inUse() {
        try {
            return Files.exists(inUseFile())
                    ? Profile.given(Files.readString(inUseFile()).strip())
                    : Optional.empty();
        } catch (IOException e) {
            throw CommandFailure.usage(inUseFile() + " cannot be read", "remove it with varve profile use --none");
        }
    }

    void use(String name) throws IOException {
        WholeFile.write(inUseFile(), name + "\n");
    }

    void useNone() throws IOException {
        Files.deleteIfExists(inUseFile());
    }

    private Path inUseFile() {
        return directory.resolve("in-use");
    }
}
