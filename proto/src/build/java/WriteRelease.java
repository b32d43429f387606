// SPDX-License-Identifier: Apache-2.0
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Writes the version, and the commit if there is a repository, to a file: {@code WriteRelease VERSION FILE}. Maven runs this source file in the
 * module's directory, so the client's build needs no shell.
 */
final class WriteRelease {
    private WriteRelease() {}

    public static void main(String[] args) throws IOException, InterruptedException {
        Path file = Path.of(args[1]);
        String facts = "version=" + args[0] + "\ncommit=" + commit() + "\n";
        // Rewriting an unchanged file would compile every other module again.
        if (!Files.exists(file) || !Files.readString(file).equals(facts)) {
            Files.createDirectories(file.getParent());
            Files.writeString(file, facts);
        }
    }

    private static String commit() throws InterruptedException {
        // The sources may have been copied into another repository.
        if (git("ls-files", "--error-unmatch", "pom.xml").isEmpty()) {
            return "";
        }
        // A verdict that dev/check saves must not cause a rebuild before its next job.
        boolean isChanged = git("diff", "--quiet", "HEAD", "--", ":/", ":/!dev/checks/results.tsv")
                .isEmpty();
        return git("rev-parse", "--verify", "HEAD")
                .map(commit -> isChanged ? commit + "-changed" : commit)
                .orElse("");
    }

    /** Returns the output, or nothing if git fails or is not installed. */
    private static Optional<String> git(String... arguments) throws InterruptedException {
        // Another user may own the sources, as in a container.
        List<String> command = new ArrayList<>(List.of("git", "-c", "safe.directory=*"));
        command.addAll(List.of(arguments));
        try {
            Process process = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return process.waitFor() == 0 ? Optional.of(output.strip()) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
