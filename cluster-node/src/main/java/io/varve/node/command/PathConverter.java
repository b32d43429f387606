// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

import io.varve.proto.UserPath;
import java.nio.file.Path;
import picocli.CommandLine;

/** Converts the path arguments of all commands with {@link UserPath}. */
public final class PathConverter implements CommandLine.ITypeConverter<Path> {

    @Override
    public Path convert(String text) {
        try {
            return UserPath.of(text, System.getenv());
        } catch (IllegalArgumentException e) {
            throw new CommandLine.TypeConversionException("the path " + e.getMessage());
        }
    }
}
