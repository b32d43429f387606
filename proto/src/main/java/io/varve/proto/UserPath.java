// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A path that a person wrote where no shell has read it: in a configuration, in a file of variables for containers, behind
 * {@code --dir=}. What a shell would have replaced is replaced here, or refused: else it becomes a directory of that name
 * below the working directory. Stateless.
 */
public final class UserPath {
    private static final Pattern QUOTED = Pattern.compile("([\"'])(.*)\\1");
    private static final Pattern VARIABLE = Pattern.compile("\\$(?:\\{(\\w+)}|([A-Za-z_]\\w*))");
    private static final Pattern URL = Pattern.compile("[A-Za-z][\\w+.-]+://.*");

    private UserPath() {}

    /**
     * Reads a path; whatever exists under exactly this name is what is meant.
     *
     * @param environment the variables that may be named in it
     * @throws IllegalArgumentException with the end of a sentence that begins with the name of the setting or option
     */
    public static Path of(String text, Map<String, String> environment) {
        if (!text.isEmpty() && Files.exists(Path.of(text), LinkOption.NOFOLLOW_LINKS)) {
            return Path.of(text);
        }
        Matcher quoted = QUOTED.matcher(text.strip());
        String bare = quoted.matches() ? quoted.group(2) : text.strip();
        if (bare.isEmpty()) {
            throw new IllegalArgumentException("is empty; write . for the working directory");
        }
        if (URL.matcher(bare).matches()) {
            throw new IllegalArgumentException("is the URL '" + bare + "', but must be a file system path");
        }
        if (bare.startsWith("~") && !bare.equals("~") && !bare.startsWith("~/")) {
            throw new IllegalArgumentException(
                    "is '" + bare + "', but only a shell can expand another user's home directory;"
                            + " write ./~ for a name that begins with ~");
        }
        String written = bare.startsWith("~") ? "$HOME" + bare.substring(1) : bare;
        return Path.of(VARIABLE.matcher(written).replaceAll(variable -> {
            String name = Optional.ofNullable(variable.group(1)).orElseGet(() -> variable.group(2));
            String value = environment.getOrDefault(name, name.equals("HOME") ? System.getProperty("user.home") : "");
            if (value.isEmpty()) {
                throw new IllegalArgumentException("is '" + bare + "', but the variable " + name + " is not set");
            }
            return Matcher.quoteReplacement(value);
        }));
    }
}
